/// The headings in the help of `dlock run`, `lead`, `hold` and `acquire`, and in the manual page.
enum HelpSection {
    static let common = "Common options"
    static let kinds = "Kinds of locks"
    static let pools = "Resource pools"
    static let once = "Running once"
    static let sequences = "Sequences"
    static let holding = "Holding and stopping"
    static let reporting = "Reporting"
}
