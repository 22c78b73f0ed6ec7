using Synod.Engine;
using Synod.Node.Machines;

namespace Synod.Node.Stores.Logs;

/// <summary>Lets another member lead before this node stops, so that clients do not wait for an election.</summary>
internal static class LeadershipTransfer
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(2);

    /// <summary>Ends when the node does not lead, when the others could not go on alone, or after the timeout.</summary>
    public static async Task RunAsync(Machine machine, StateMachineNode node, TimeSpan timeout)
    {
        var self = node.Status.Self;
        var asked = self;
        for (var end = machine.Now + timeout; node.Status.Leader == self && machine.Now < end;)
        {
            var others = node.Membership.ReadyVoters.Where(voter => voter != self).ToList();
            if (others.Count <= node.Configuration.Voters.Count / 2)
            {
                return;
            }
            if (!others.Contains(asked))
            {
                asked = node.Membership.BestOf(machine.Now, node.Configuration, others);
                node.TransferLeadership(asked);
            }
            await machine.DelayAsync(PollInterval);
        }
    }
}
