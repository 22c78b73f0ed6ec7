using System.Diagnostics;
using Synod.Engine;

namespace Synod.Hosting.Cluster;

/// <summary>Lets another member lead before this node stops, so that clients do not wait for an election.</summary>
internal static class LeadershipTransfer
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(2);

    /// <summary>Ends when the node does not lead, when the others could not go on alone, or after the timeout.</summary>
    public static async Task RunAsync(StateMachineNode node, TimeSpan timeout)
    {
        var self = node.Status.Self;
        var asked = self;
        for (var waited = Stopwatch.StartNew(); node.Status.Leader == self && waited.Elapsed < timeout;)
        {
            var others = node.Membership.ReadyVoters.Where(voter => voter != self).ToList();
            if (others.Count <= node.Configuration.Voters.Count / 2)
            {
                return;
            }
            if (!others.Contains(asked))
            {
                node.TransferLeadership(asked = others[0]);
            }
            await Task.Delay(PollInterval).ConfigureAwait(false);
        }
    }
}
