using Synod.Contracts;
using Synod.Engine;
using Synod.Engine.Membership;
using Synod.Engine.Requests;
using Synod.Hosting.Relay;
using Synod.Node.Machines;
using Synod.Paxos;
using Synod.Registers;

namespace Synod.Node.Stores.Registers;

/// <summary>Tells the registers what all members understand. Any thread may call it.</summary>
/// <param name="log">The node of the keys. The members announce their levels in its log.</param>
/// <param name="relay">Knows the levels of the links; null for registers that have no transactions.</param>
/// <param name="machine">Has the clock.</param>
/// <param name="patience">How long a confirmation is repeated.</param>
internal sealed class MemberLevels(StateMachineNode log, IMemberRelay? relay, Machine machine, TimeSpan patience)
{
    private static readonly TimeSpan CheckedEvery = TimeSpan.FromMilliseconds(50);

    private volatile Tuple<Instant, FeatureLevel>? _lowest;

    /// <summary>The relay knows an older member from its link, also while the log is still being applied.</summary>
    public bool AllowsTransactions() =>
        Lowest() >= FeatureLevel.Transactions && relay is { View.HasOlderMember: false };

    public bool AllowsHorizons() => Lowest() >= FeatureLevel.Horizons;

    /// <summary>See <see cref="IRegisterNode.ConfirmOlderMember"/>.</summary>
    public void ConfirmOlderMember(Action<bool> ended) => _ = machine.RunAsync(() => ConfirmAsync(ended));

    private FeatureLevel Lowest()
    {
        var (now, lowest) = (machine.Now, _lowest);
        if (lowest is null || now - lowest.Item1 > CheckedEvery)
        {
            var levels = log.Members.Select(static member => member.Level);
            _lowest = lowest = new(now, levels.Append(FeatureLevel.Horizons).Min());
        }
        return lowest.Item2;
    }

    /// <summary>
    /// This node's copy of the log can be from before the upgrade, so only a linearizable read counts. A member that
    /// the relay hears is upgraded, and announces that soon.
    /// </summary>
    private async Task ConfirmAsync(Action<bool> ended)
    {
        var (began, isConfirmed) = (machine.Now, false);
        while (!AllowsTransactions() && machine.Now - began < patience)
        {
            var read = new CurrentMembers(log);
            log.Submit(read);
            var members = await read.Ended.Task;
            isConfirmed = members.Any(member => member.Level < FeatureLevel.Transactions
                && relay?.View.Members.Any(heard => heard.Id == member.Id) != true);
            if (isConfirmed)
            {
                break;
            }
            await machine.DelayAsync(CheckedEvery);
        }
        ended(isConfirmed);
    }

    /// <summary>Its result is empty if the read fails.</summary>
    private sealed class CurrentMembers(StateMachineNode log) : QueryRequest(linearizable: true)
    {
        public TaskCompletionSource<IReadOnlyList<Member>> Ended { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override void Run(IStateMachine state) => Ended.SetResult(log.Members);

        public override void Fail(Failure failure) => Ended.SetResult([]);
    }
}
