import Client
import FoundationEssentials  // For the static link; see Package.swift.
import Glibc
import Program

// A reader that has gone away is an error of the write, not a reason to die.
_ = signal(SIGPIPE, SIG_IGN)
let status = Commands.run(Array(CommandLine.arguments.dropFirst()))
exit((status == .done && Terminal.hasLostOutput ? .no : status).rawValue)
