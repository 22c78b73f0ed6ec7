// Each test has its own processes, ports and directories, and waits for much of its time. So three classes run at once.
[assembly: Xunit.v3.Parallelization(MaxThreads = 3)]
