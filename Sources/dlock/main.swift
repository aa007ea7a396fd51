import DLockCommands

DLock.limitThreads()
DLock.runAndExit()
