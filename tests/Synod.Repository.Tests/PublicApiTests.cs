using System.Reflection;

namespace Synod.Repository.Tests;

/// <summary>
/// Programs that embed a library depend on its public names, so a change of one is visible in a review.
/// </summary>
public sealed class PublicApiTests
{
    /// <summary>The libraries that reach users, in their own package or inside another one.</summary>
    private static readonly ProjectFile[] Libraries =
    [
        .. ProjectFile.In("src").Where(static project => project.Name != "Synod.Server"),
        .. ProjectFile.In("tools").Where(static project => project.IsPackable),
    ];

    public static TheoryData<string> Approved =>
        [.. Libraries.Where(static project => project.HasPublicTypes).Select(static project => project.Name)];

    [Theory]
    [MemberData(nameof(Approved))]
    public void The_public_API_is_the_approved_one(string assembly) =>
        Approval.Check($"tests/PublicApi/{assembly}.txt", PublicApi.Of(Assembly.Load(assembly)));

    [Fact]
    public void The_other_libraries_have_no_public_type() => Assert.Empty(
        Libraries.Where(static project => !project.HasPublicTypes)
            .SelectMany(static project => Assembly.Load(project.Name).GetExportedTypes()));

    [Fact]
    public void A_changed_member_is_shown_with_its_type_and_the_command_that_approves_it()
    {
        var text = Approval.Explain(
            "tests/PublicApi/X.txt", "class A\n    Int32 Old()\nclass B\n", "class A\n    Int32 New()\nclass B\n");
        Assert.Contains("- class A: Int32 Old()\n", text, StringComparison.Ordinal);
        Assert.Contains("+ class A: Int32 New()\n", text, StringComparison.Ordinal);
        Assert.DoesNotContain("class B", text, StringComparison.Ordinal);
        Assert.EndsWith(Approval.Command, text, StringComparison.Ordinal);
    }

    [Fact]
    public void The_text_shows_kinds_members_and_passing()
    {
        var text = PublicApi.Of(Assembly.Load("Synod.Paxos"));
        Assert.Contains("struct Synod.Paxos.Ballot : ", text, StringComparison.Ordinal);
        Assert.Contains("    static Ballot Max(Ballot left, Ballot right)\n", text, StringComparison.Ordinal);
        Assert.Contains("    Boolean TryTake(out TMessage message)\n", text, StringComparison.Ordinal);
        Assert.Contains("    Boolean IsActive { get; set; }\n", text, StringComparison.Ordinal);
        Assert.Contains("    const UInt64 RoundMax\n", text, StringComparison.Ordinal);
    }
}
