// A target measures what the whole process allocates.
[assembly: Xunit.v3.Parallelization(Mode = Xunit.Sdk.ParallelMode.None)]

namespace Synod.Fuzz.Tests;

/// <summary>The targets of <c>eng/bugs/fuzz.sh</c> keep working while the parsers change.</summary>
public sealed class TargetTests
{
    private static readonly string Findings = Path.Combine(AppContext.BaseDirectory, "Findings");

    public static TheoryData<string> Targets => [.. FuzzTargets.All.Select(static target => target.Name)];

    /// <summary>The files <c>Findings/TARGET/NAME</c>.</summary>
    public static TheoryData<string, string> KeptFindings
    {
        get
        {
            var findings = new TheoryData<string, string>();
            foreach (var file in new DirectoryInfo(Findings).EnumerateFiles("*", SearchOption.AllDirectories))
            {
                findings.Add(file.Directory!.Name, file.Name);
            }
            return findings;
        }
    }

    [Theory]
    [Trait("Category", "Slow")]
    [MemberData(nameof(Targets))]
    public void Every_seed_is_accepted(string name)
    {
        var target = FuzzTargets.Find(name)!;
        var seeds = target.Seeds().ToList();
        Assert.NotEmpty(seeds);
        Assert.All(seeds, seed => Assert.True(seed.Length <= FuzzTarget.InputBytesMax && target.Check(seed)));
    }

    [Theory]
    [Trait("Category", "Slow")]
    [MemberData(nameof(Targets))]
    public void Changed_seeds_reach_a_refusal(string name)
    {
        var target = FuzzTargets.Find(name)!;
        Assert.Contains(Mutations.Of([.. target.Seeds()], target.Words, 1000), input => !target.Check(input));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void Changed_backups_are_restored_or_refused()
    {
        var target = FuzzTargets.Find("backup")!;
        var accepted = Mutations.Of([.. target.Seeds()], target.Words, 500).Count(target.Check);
        Assert.InRange(accepted, 10, 490); // Changed records get a new checksum, so the parts read them.
    }

    [Theory]
    [MemberData(nameof(KeptFindings))]
    public void An_input_that_found_a_defect_passes_the_checks_of_its_target(string name, string file) =>
        FuzzTargets.Find(name)!.Check(File.ReadAllBytes(Path.Combine(Findings, name, file)));
}
