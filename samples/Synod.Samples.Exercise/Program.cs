// An exercise: correct YourRoles.cs until the explorer finds no counter-example. See docs/learn-paxos/the-paxos-library-in-a-program.md.
using Synod.Samples.Exercise;

if (args is not ([] or ["--solution"]))
{
    Console.Error.WriteLine("Without arguments, this checks YourRoles.cs. With --solution, it checks Solution.cs.");
    return 2;
}
return Examination.Run(args is [] ? new YourRoles() : new Solution(), Console.Out) ? 0 : 1;
