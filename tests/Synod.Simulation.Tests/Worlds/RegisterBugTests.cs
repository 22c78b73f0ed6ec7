using Synod.Simulation.Planted;

namespace Synod.Simulation.Tests;

/// <summary>Tests of the tester, as in <see cref="PlantedBugTests"/>, for worlds of registers.</summary>
public sealed class RegisterBugTests(ITestOutputHelper output)
{
    public static TheoryData<string> Names => [.. RegisterBug.All.Select(bug => bug.Name)];

    [Theory]
    [Trait("Category", "System")]
    [MemberData(nameof(Names))]
    public void A_planted_bug_of_registers_is_found(string name)
    {
        var bug = RegisterBug.All.Single(b => b.Name == name);
        var (seed, verdict) = bug.Hunt();
        output.WriteLine($"{name}: seed {seed}: {verdict}");
        Assert.True(seed > 0, $"\"{name}\" ({bug.What}) was not found within {bug.WithinSeeds} seeds");
    }
}
