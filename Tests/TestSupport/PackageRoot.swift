import Foundation

/// Where things are.
package enum PackageRoot {
    /// The folder of the package.
    package static let path = URL(fileURLWithPath: #filePath)
        .deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent().path
}
