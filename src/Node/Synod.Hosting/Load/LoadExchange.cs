using Synod.Engine.Membership;
using Synod.Node;
using Synod.Node.Cluster;
using Synod.Storage.Identity;

namespace Synod.Hosting.Load;

/// <summary>
/// Collects the recent requests of all members by an inquiry. That needs no leader and no gate, and costs nothing until
/// a client asks.
/// </summary>
internal static class LoadExchange
{
    /// <summary>Returns null for other inquiries.</summary>
    public static byte[]? Answer(NodeLoad load, DirectoryRecord self, byte[] asked) =>
        LoadMessages.ReadQuestion(asked) is not { } question ? null
        : question.Cluster != self.ClusterId || question.Member != self.Node.Number ? []
        : LoadMessages.Write(load.Recent(question.Seconds, question.OnlyUser));

    /// <summary>Asks all members at once. <paramref name="onlyUser"/> is null for all users.</summary>
    public static async Task<LoadReport> AskAllAsync(
        NodeLife life, NodeLoad own, int seconds, string? onlyUser, CancellationToken cancellation)
    {
        var self = life.Context.Directory.Record;
        var others = (life.Keys.Node.Membership.List?.Members ?? []).Where(member => member.Id != self.Node);
        MemberLoad[] all =
        [
            new(life.Context.Settings.Name, [.. own.Recent(seconds, onlyUser)], Problem: null),
            .. await Task.WhenAll(others.Select(AskAsync)).ConfigureAwait(false),
        ];
        all = [.. all.OrderBy(static member => member.Name, StringComparer.Ordinal)];
        var rows = LoadMessages.Sum(all.SelectMany(static member => member.Rows))
            .Select(static row => row with { User = row.User is null ? null : NameText.Of(row.User) });
        return new LoadReport(
            seconds, IsOwnPart: onlyUser is not null, [.. rows],
            [.. from member in all where member.Problem is null select member.Name],
            [
                .. from member in all
                   where member.Problem is not null
                   select $"The requests of {member.Name} are missing, because {member.Problem}.",
            ]);

        async Task<MemberLoad> AskAsync(MemberEntry member)
        {
            var question = LoadMessages.Write(new LoadQuestion(self.ClusterId, member.Id.Number, seconds, onlyUser));
            var answer = ClusterInquiry.AddressesOf([member]).FirstOrDefault() is { } peer
                ? await new ClusterInquiry(life.Context.Setup).AskAsync(peer, question, cancellation)
                    .ConfigureAwait(false)
                : null;
            var rows = LoadMessages.ReadRows(answer?.Bytes ?? default);
            var problem = rows is not null ? null
                : answer?.Report is not null ? "it runs an earlier release, which does not count them"
                : "it does not answer";
            return new MemberLoad(member.ToString(), rows ?? [], problem);
        }
    }

    private sealed record MemberLoad(string Name, List<LoadRow> Rows, string? Problem);
}
