// An exercise: correct YourRoles.cs until there is no counter-example. See docs/learn-paxos/write-your-own-paxos.md.
using Synod.Samples.Exercise;
using Synod.Samples.Exercise.Judging;

if (args is not ([] or ["--solution"]))
{
    Console.Error.WriteLine("Without arguments, this checks YourRoles.cs. With --solution, it checks Solution.cs.");
    return 2;
}
var hasPassed = Examination.Run(CreateRoles, Console.Out);
return hasPassed ? 0 : 1;

IRoles CreateRoles() => args is [] ? new YourRoles() : new Solution();
