using System.ComponentModel;
using System.Reflection;

namespace Synod.Repository.Tests;

/// <summary>
/// Programs that embed a library depend on its public names, so a change of one is visible in a review.
/// </summary>
public sealed class PublicApiTests
{
    private static readonly string[] ForUsers =
    [
        "Synod.Paxos", "Synod.Aspire.Hosting", "Synod.Client", "Synod.Client.ZeroMq", "Synod.DistributedLock",
        "Synod.Embedding", "Synod.Objects.Client", "Synod.Objects.Embedding", "Synod.Orleans",
    ];

    public static TheoryData<string> Approved => [.. ForUsers, "Synod.Contracts"];

    [Theory]
    [MemberData(nameof(Approved))]
    public void The_public_API_is_the_approved_one(string assembly) =>
        Approval.Check($"tests/PublicApi/{assembly}.txt", PublicApi.Of(Assembly.Load(assembly)));

    /// <summary>The messages in <c>Synod.Protocol.Etcd</c> are generated, so they cannot get the attribute.</summary>
    [Fact]
    public void IntelliSense_shows_only_the_approved_types_of_the_inner_layers()
    {
        var shown = from project in ProjectFile.In("src")
                    where !ForUsers.Contains(project.Name)
                        && project.Name is not ("Synod.Server" or "Synod.Protocol.Etcd")
                    from type in Assembly.Load(project.Name).GetExportedTypes()
                    where !type.IsNested
                        && type.GetCustomAttribute<EditorBrowsableAttribute>()?.State != EditorBrowsableState.Never
                    select type.FullName + "\n";
        Approval.Check("tests/PublicApi/inner-types.txt", string.Concat(shown.Order(StringComparer.Ordinal)));
    }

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
