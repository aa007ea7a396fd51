import Foundation

/// Where things are.
package enum PackageRoot {
    /// The folder of the package. Some scripts build it through symbolic links.
    package static let path = URL(fileURLWithPath: #filePath).resolvingSymlinksInPath()
        .deletingLastPathComponent().appendingPathComponent("../../..").standardized.path
}
