import DistributedLocks
import SystemCLibrary

#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif

/// The files of `KUBECONFIG`, merged. `kubectl` reads all but a single file in JSON.
struct Kubeconfig {
    private static let pathKeys = ["certificate-authority", "client-certificate", "client-key", "tokenFile"]

    /// At least one.
    private let files: [String]
    private let variables: [String: String]
    private let clock: LeaseClock
    private var contents = JSON.null

    var currentContext: String? { contents["current-context"].string }

    /// Reads at least the entries of `context`, by default of the current one.
    init(paths: String, context: String?, variables: [String: String], clock: LeaseClock) throws(LockError) {
        files = paths.split(separator: ":").map(String.init).filter { access($0, F_OK) == 0 }
        self.variables = variables
        self.clock = clock
        guard !files.isEmpty else {
            // KUBECONFIG is often set to the contents by mistake.
            let shown = paths.contains(":") || paths.utf8.count > 200 ? "" : " \(excerpt(paths))"
            throw .invalid("the kubeconfig\(shown) does not exist; set KUBECONFIG to the path of one, or run in a pod")
        }
        // Not --flatten, which replaces the paths of certificates by their present contents.
        var options = ["--minify", "--raw"]
        if let context { options.append("--context=\(context)") }
        contents = try view(files, options: options)
    }

    /// A `context`, `cluster` or `user`, with absolute paths.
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
        for key in keys { entry[key] = .string(folder + (entry[key].string ?? "")) }
        if isCommandRelative { entry["exec"]["command"] = .string(folder + command) }
        return entry
    }

    /// The first file that has an entry. The merged view does not tell.
    private func origin(of kind: String, named name: String?) throws(LockError) -> String {
        for file in files.dropLast() {
            let contents = try view([file], options: [])
            if Self.find(kind, named: name, in: contents) != nil { return file }
        }
        return files[files.count - 1]
    }

    private func view(_ files: [String], options: [String]) throws(LockError) -> JSON {
        if files.count == 1, let json = JSON(parsing: try KubeContext.read(files[0], "the kubeconfig")) { return json }
        let kubectl = Subprocess(
            title: "cannot read the context in \(excerpt(files[0])): kubectl",
            words: ["kubectl", "config", "view", "-o", "json"] + options,
            variables: variables.merging(["KUBECONFIG": files.joined(separator: ":")]) { $1 },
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

    /// Absolute, since files are reread after the process may have changed its directory.
    private static func folder(of file: String) -> String {
        let folder = file.lastIndex(of: "/").map { String(file[...$0]) } ?? ""
        return file.isAbsolutePath ? folder : "\(FileManager.default.currentDirectoryPath)/\(folder)"
    }
}
