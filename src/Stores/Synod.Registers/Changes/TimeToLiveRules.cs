using Synod.Paxos;
using Synod.Registers.Contents;
using Synod.Registers.Expiry;
using Synod.Registers.Requests;

namespace Synod.Registers.Changes;

/// <summary>Decides when a round needs the ages of a time to live, and gives a new one its stamp.</summary>
internal sealed class TimeToLiveRules(RegisterOptions options, IChangeFunction function)
{
    /// <summary>Whether a pending change needs the time that remains.</summary>
    public bool ReadsTimeToLive(KeyProposer key)
    {
        foreach (ref readonly var change in key.Pending)
        {
            if (ReadsTimeToLive(change))
            {
                return true;
            }
        }
        return false;
    }

    /// <summary>
    /// Whether the next round must ask the peers for the age of a value's time to live. It does so even with a bound,
    /// because a paused virtual machine can stop all its clocks.
    /// </summary>
    public bool NeedsAges(KeyProposer key, Value? value) =>
        value is { } present && ContentHead.TryRead(present.Span, out var head)
        && head.ExpiryStamp != 0 && ReadsTimeToLive(key);

    /// <summary>
    /// How long to wait for further ages after phase 1. Each restart adds the delay of a message to the time to live.
    /// Two nodes that restart it in turns without a pause would keep the register alive.
    /// </summary>
    public TimeSpan PatienceForAges(Instant now, KeyProposer key) =>
        key.Proposer.Value is { } value && ContentHead.TryRead(value.Span, out var head)
        && (head.ExpiryStamp & ExpiryStamp.RestartedFlag) != 0 && LacksAge(now, key, head.ExpiryStamp)
        && ReadsTimeToLive(key)
            ? options.ResendAfter - key.Ages.AgeOf(now, key.Key.Span, key.Hash, head.ExpiryStamp).Least
            : TimeSpan.Zero;

    public static bool LacksAge(Instant now, KeyProposer key, ulong stamp) =>
        !key.Ages.IsBounded(now, key.Key.Span, key.Hash, stamp);

    public bool ReadsTimeToLive(in PendingChange change) => change.IsChange
        ? ChangeApplication.ChangeOf(change) is { } bytes && function.ReadsTimeToLive(bytes.Span)
        : change.Request is ReadRequest { NeedsAge: true };

    /// <summary>
    /// Sets the time that remains as a new time to live. A node that has not answered may have counted longer. The new
    /// stamp makes it count again, so it cannot remove the register before the reported time.
    /// </summary>
    public void Restart(Instant now, KeyProposer key, RegisterContent content)
    {
        var age = key.Ages.AgeOf(now, key.Key.Span, key.Hash, content.ExpiryStamp);
        var remaining = TimeSpan.FromMilliseconds(content.TimeToLive) - (age.Least / (1 + options.ClockDriftMax));
        Set(now, key, content, remaining, ExpiryStamp.RestartedFlag);
    }

    public static void Set(Instant now, KeyProposer key, RegisterContent content, TimeSpan timeToLive, ulong flags = 0)
    {
        var ballot = key.Proposer.Ballot;
        var stamp = flags | ExpiryStamp.Of(ballot);
        content.SetTimeToLive(timeToLive, stamp);
        key.Ages.Created(now, stamp);
    }
}
