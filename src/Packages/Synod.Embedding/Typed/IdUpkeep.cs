using System.Diagnostics;
using Synod.Engine.Membership;
using Synod.Node.Limits;
using Synod.TypedState.Replication;
using Synod.TypedState.RequestIds;
using Synod.TypedState.Versions;

namespace Synod.Typed;

/// <summary>What the request ids of a state need from its node: the settings, the gate and a monotonic clock.</summary>
internal sealed class IdUpkeep(SynodNode node)
{
    /// <summary>By default, the ids get this part of the memory that the rows may have, in addition.</summary>
    private const int ShareDivisor = 4;

    private static readonly TimeSpan GateWaitMax = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(5);

    private readonly IdClock _clock = new();
    private readonly long _began = Stopwatch.GetTimestamp();

    /// <summary>When a command has first waited for the gate; 0 before.</summary>
    private long _gateAwaitedAt;

    public bool IsGateOpen => node.Host?.Store.Membership.Gate.IsOpen == true;

    /// <summary>What the settings of this member say.</summary>
    /// <param name="share">The memory of the rows; null before the start.</param>
    public IdRules OwnRules(MemoryShare? share)
    {
        var automatic = Math.Min(IdRules.DefaultBytesMax, (share?.BytesMax ?? long.MaxValue) / ShareDivisor);
        var options = node.Options;
        return IdRules.Of(
            options.RequestIdBytesMax > 0 ? options.RequestIdBytesMax : automatic, options.RequestIdRetention);
    }

    /// <inheritdoc cref="IdClock.VoteAt"/>
    public Upkeep.Step? VoteFor(Rows rows, UpkeepMembers members, IdRules rules) =>
        _clock.VoteAt(rows, Stopwatch.GetElapsedTime(_began), members, rules);

    /// <summary>
    /// A new cluster opens its gate right after its first election, and its first commands shall not get the rules of
    /// 0.5.0. A member that is down can keep the gate closed, so all commands together wait only once.
    /// </summary>
    public async ValueTask AwaitGateAsync(CancellationToken cancellationToken)
    {
        while (node.Host?.Store.IsGateDue == true)
        {
            Interlocked.CompareExchange(ref _gateAwaitedAt, Stopwatch.GetTimestamp(), 0);
            var waited = Stopwatch.GetElapsedTime(Interlocked.Read(ref _gateAwaitedAt));
            if (waited > GateWaitMax || waited > node.Options.RequestTimeout / 2)
            {
                return;
            }
            await Task.Delay(PollEvery, cancellationToken).ConfigureAwait(false);
        }
    }
}
