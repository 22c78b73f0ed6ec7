// An exercise: correct YourRoles.cs until there is no counter-example. See docs/learn-paxos/write-your-own-paxos.md.
using Synod.Samples.Exercise;
using Synod.Samples.Exercise.Judging;

if (args is not ([] or ["--solution"]))
{
    Console.Error.WriteLine("Without arguments, this checks YourRoles.cs. With --solution, it checks Solution.cs.");
    return 2;
}
var watchdog = new Watchdog(patience: TimeSpan.FromSeconds(5));
var hasPassed = watchdog.Examine(CreateRoles, Console.Out);
return hasPassed ? 0 : 1;

IRoles CreateRoles() => args is [] ? new YourRoles() : new Solution();
