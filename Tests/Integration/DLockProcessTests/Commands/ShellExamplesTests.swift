import Foundation
import TestSupport
import Testing

@testable import ServerSupport

/// The files in `Examples` that use the command, run as they are, with scripts that only write down that they ran.
@Suite(.timeLimit(.minutes(10))) struct ShellExamplesTests {
    /// Begins a script in an empty folder in which all scripts of the examples exist.
    private static let preparation = """
        folder=$(mktemp -d) && cd "$folder" && trap 'rm -r "$folder"' EXIT
        for step in backup report clean-up build upload switch; do
            printf '#!/bin/sh\\necho %s\\n' $step >$step.sh && chmod +x $step.sh
        done

        """

    @Test(arguments: [("", 0, "build\nupload\nswitch\n"), ("printf 'exit 3' >upload.sh; ", 3, "build\n")])
    func `The steps of the pipeline run until one fails, and the lock is free afterwards`(
        _ row: (String, Int32, String)
    ) async throws {
        let (change, code, steps) = row
        try await TestedStore.redis.with { tool in
            let finished = try await tool.shell(
                Self.preparation + change + "sh \(PackageRoot.path)/Examples/pipeline.sh"
            )
            #expect(finished.exitCode == code && finished.output == steps, "\(finished)")
            #expect(try await tool.run("list").output == "")
        }
    }

    @Test func `The jobs of the crontab run; what runs once does not run again`() async throws {
        let tool = CommandLineTool()
        let crontab = try String(contentsOfFile: "\(PackageRoot.path)/Examples/crontab", encoding: .utf8)
        let jobs = crontab.split(separator: "\n").filter { $0.contains("dlock run") }.map { line in
            // After five fields of time; cron turns an escaped percent sign into a plain one.
            line.split(separator: " ", maxSplits: 5)[5].replacingOccurrences(of: "\\%", with: "%")
        }
        #expect(jobs.count == 3)
        let finished = try await tool.shell(Self.preparation + (jobs + jobs).joined(separator: "\n"))
        #expect(finished.exitCode == 0, "\(finished.errors)")
        #expect(finished.output == "backup\nreport\nclean-up\nbackup\n")
    }
}
