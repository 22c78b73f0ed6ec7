using System.Globalization;
using Synod.Client;
using Synod.Hosting;
using Synod.Hosting.Serving;
using Synod.Paxos;
using Synod.TypedState.Replication;
using Synod.TypedState.Versions;

namespace Synod.Typed;

/// <summary>What the upkeep of a state must know about the members. They are in the log of the keys.</summary>
internal sealed class MemberView
{
    /// <summary>The host whose copy of that log has been up to date.</summary>
    private NodeHost? _current;

    public UpkeepMembers Members { get; private set; } = new("", [], [], static _ => false);

    /// <summary>It reads through the leader only at the start, and if the rows name an unknown member.</summary>
    /// <exception cref="SynodException">That read has failed.</exception>
    public async Task RefreshAsync(NodeHost host, Rows rows, CancellationToken cancellationToken)
    {
        List<string> unknown = [.. rows.Of(RowKey.Instances).Keys.Except(host.Store.Members.Select(m => KeyOf(m.Id)))];
        if (_current != host || unknown.Count > 0)
        {
            var (_, failure) = await host.Store.QueryAsync(linearizable: true, static _ => 0)
                .WaitAsync(cancellationToken).ConfigureAwait(false);
            _current = failure is null ? host : throw new SynodException($"the members cannot be read: {failure}");
        }
        var members = host.Store.Members;
        var (self, all) = (host.Store.Status.Self, members.Select(static member => KeyOf(member.Id)).ToArray());
        Members = new(
            KeyOf(self), all, [.. members.Where(static member => !member.IsLearner).Select(static m => KeyOf(m.Id))],
            unknown.Except(all).ToList().Contains);
    }

    private static string KeyOf(NodeId member) => member.Number.ToString(CultureInfo.InvariantCulture);
}
