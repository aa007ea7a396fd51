import DistributedLocks
import SystemCLibrary

#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif

/// The merged contents of the files in `KUBECONFIG`.
///
/// A single file in JSON is parsed here. YAML and several files are left to `kubectl config view`, so the package needs
/// no YAML parser and no rules for merging. A relative path in an entry starts at the folder of the file that has the
/// entry.
struct Kubeconfig {
    private static let pathKeys = ["certificate-authority", "client-certificate", "client-key", "tokenFile"]

    /// The paths that exist; at least one.
    private let files: [String]
    private let variables: [String: String]
    private let clock: LeaseClock
    private var pipes: [String: PipedKubeconfig] = [:]
    private var contents = JSON.null

    var currentContext: String? { contents["current-context"].string }

    /// Reads at least the entries of `context`, by default of the current one.
    init(paths: String, context: String?, variables: [String: String], clock: LeaseClock) throws(LockError) {
        files = paths.split(separator: ":").map(String.init).filter { access($0, F_OK) == 0 }
        self.variables = variables
        self.clock = clock
        guard !files.isEmpty else {
            // KUBECONFIG is often set to the contents of a file by mistake. Those have secrets, and must not be quoted.
            let shown = paths.contains(":") || paths.utf8.count > 200 ? "" : " \(excerpt(paths))"
            throw .invalid("the kubeconfig\(shown) does not exist; set KUBECONFIG to the path of one, or run in a pod")
        }
        for file in files where pipes[file] == nil { pipes[file] = try PipedKubeconfig(file) }
        // `--flatten` is not used: it replaces the paths of certificates by their current contents, which could then
        // not be rotated.
        var options = ["--minify", "--raw"]
        if let context { options.append("--context=\(context)") }
        contents = try view(files, options: options)
    }

    /// The entry of the kind `context`, `cluster` or `user` with this name. Its paths are made absolute.
    func entry(_ kind: String, named name: String?) throws(LockError) -> JSON {
        guard var entry = Self.find(kind, named: name, in: contents) else {
            throw .invalid(
                "the kubeconfig has no \(kind) \"\(excerpt(name ?? ""))\"; name one of 'kubectl config get-contexts' with ?context="
            )
        }
        let keys = Self.pathKeys.filter { entry[$0].string?.isAbsolutePath == false }
        let command = entry["exec"]["command"].string ?? ""
        let isCommandRelative = command.contains("/") && !command.isAbsolutePath
        guard !keys.isEmpty || isCommandRelative else { return entry }
        let folder = Self.folder(of: try origin(of: kind, named: name))
        for key in keys { entry[key] = .string(Self.resolve(entry[key].string ?? "", in: folder)) }
        if isCommandRelative { entry["exec"]["command"] = .string(Self.resolve(command, in: folder)) }
        return entry
    }

    /// The first file that has an entry. The merged contents do not say where an entry came from.
    private func origin(of kind: String, named name: String?) throws(LockError) -> String {
        for file in files.dropLast() {
            let contents = try view([file], options: [])
            if Self.find(kind, named: name, in: contents) != nil { return file }
        }
        return files[files.count - 1]
    }

    /// The merged contents of `files`. `options` apply only if `kubectl` is needed.
    private func view(_ files: [String], options: [String]) throws(LockError) -> JSON {
        if files.count == 1 {
            let bytes =
                if let pipe = pipes[files[0]] { pipe.bytes } else { try KubeContext.read(files[0], "the kubeconfig") }
            if let json = JSON(parsing: bytes) { return json }
        }
        var copies: [String: String] = [:]
        defer { for copy in copies.values { unlink(copy) } }
        for file in Set(files) { copies[file] = try pipes[file]?.makeCopy() }
        let paths = files.map { copies[$0] ?? $0 }
        let kubectl = Subprocess(
            title: "cannot read the context in \(excerpt(files[0])): kubectl",
            words: ["kubectl", "config", "view", "-o", "json"] + options,
            variables: variables.merging(["KUBECONFIG": paths.joined(separator: ":")]) { $1 },
            advice: "it is needed to read a kubeconfig in YAML, or several. Install it, or name one file in JSON"
        )
        guard let json = JSON(parsing: try kubectl.run(on: clock)) else {
            throw .invalid("kubectl config view has printed no JSON")
        }
        return json
    }

    private static func find(_ kind: String, named name: String?, in contents: JSON) -> JSON? {
        contents[kind + "s"].elements.first { $0["name"].string == name }?[kind]
    }

    /// The folder of a file. The path is absolute, since files are reread after the process may have changed its
    /// directory.
    private static func folder(of file: String) -> String {
        let folder = file.lastIndex(of: "/").map { String(file[...$0]) } ?? ""
        return file.isAbsolutePath ? folder : "\(FileManager.default.currentDirectoryPath)/\(folder)"
    }

    /// Like `kubectl`, removes `..` from the text of the path. That matters if the folder is a symbolic link. If there
    /// is no such file, the system resolves the path.
    private static func resolve(_ path: String, in folder: String) -> String {
        let joined = folder + path
        var parts: [Substring] = []
        for part in joined.split(separator: "/") where part != "." {
            if part == ".." { _ = parts.popLast() } else { parts.append(part) }
        }
        let cleaned = "/" + parts.joined(separator: "/")
        return access(cleaned, F_OK) == 0 ? cleaned : joined
    }
}
