using Synod.Paxos;
using Synod.Registers.Contents;
using Synod.Registers.Expiry;
using Synod.Registers.Requests;

namespace Synod.Registers.Changes;

/// <summary>Decides when a round needs the ages of a time to live, and gives a new one its stamp.</summary>
internal sealed class TimeToLiveRules(RegisterOptions options, IChangeFunction function, ExpiryClock expiries)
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
        ? ChangeComputation.ChangeOf(change) is { } bytes && function.ReadsTimeToLive(bytes.Span)
        : change.Request is ReadRequest { NeedsAge: true };

    /// <summary>
    /// Sets the time that remains as a new time to live. A node that has not answered may have counted longer. The new
    /// stamp makes it count again, so it cannot remove the register before the reported time.
    /// </summary>
    public void Restart(Instant now, KeyProposer key, RegisterContent content)
    {
        var age = LeastAgeOf(now, key, content);
        var remaining = TimeSpan.FromMilliseconds(content.TimeToLive) - (age / (1 + options.ClockDriftMax));
        Set(now, key, content, remaining, ExpiryStamp.RestartedFlag);
    }

    public void Set(Instant now, KeyProposer key, RegisterContent content, TimeSpan timeToLive, ulong flags = 0)
    {
        var ballot = key.Proposer.Ballot;
        var stamp = flags | ExpiryStamp.Of(ballot);
        content.SetTimeToLive(timeToLive, stamp);
        content.TrySetDate(expiries.Dates?.DateOf(TimeSpan.Zero) ?? 0);
        key.Ages.Created(now, stamp);
    }

    /// <summary>Adds the date that a time to live lacks. Returns whether the content has changed.</summary>
    public bool TryAddDate(Instant now, KeyProposer key, RegisterContent content) =>
        content.LacksDate && expiries.Dates is { AreAllowed: true } dates
        && content.TrySetDate(dates.DateOf(LeastAgeOf(now, key, content)));

    /// <summary>Whether a result must wait, because its time to live would get no date.</summary>
    public bool AwaitsDate(Instant now, in ChangeResult result) =>
        result is { Writes: true, Expiry: ExpiryChange.Set, IsLock: false } && expiries.AwaitsDates(now);

    private TimeSpan LeastAgeOf(Instant now, KeyProposer key, RegisterContent content)
    {
        var counted = key.Ages.AgeOf(now, key.Key.Span, key.Hash, content.ExpiryStamp).Least;
        var own = expiries.LeastAgeOf(now, key.Key.Span, key.Hash, content.ExpiryStamp, content.Date);
        return counted > own ? counted : own;
    }
}
