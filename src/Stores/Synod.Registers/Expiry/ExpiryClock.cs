using Synod.Paxos;
using Synod.Registers.Contents;
using Synod.Registers.Core;

namespace Synod.Registers.Expiry;

/// <summary>
/// Measures how long this node has known the time to live of each register. Instants of different nodes cannot be
/// compared, so every node measures from the moment at which it accepted the value. That is never before the client's
/// request, so a register never expires too early. The same holds for a count that it takes from a peer.
/// </summary>
/// <remarks>
/// All times inside are <em>running times</em>: the milliseconds that this node has run, from <see cref="FirstStart"/>.
/// They go on after a restart, without the time of the stop. That time counts only through <see cref="Dates"/>.
/// </remarks>
/// <param name="driftMax">How much faster this clock may run than the client's, as a fraction.</param>
internal sealed class ExpiryClock(double driftMax)
{
    /// <summary>
    /// The running time of a new directory. A register can be older than the directory, and the journal holds no
    /// negative time.
    /// </summary>
    public const ulong FirstStart = 3650 * TimeSpan.MillisecondsPerDay;

    private const int RecordsPerTimeToLive = 16;

    /// <summary>The queue is cleaned up when it has more obsolete items than this, and more than valid ones.</summary>
    private const int ObsoleteMax = 1024;

    private static readonly TimeSpan RecordIntervalMin = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RecordIntervalMax = TimeSpan.FromHours(1);

    /// <summary>A peer's count must be higher by this much. Otherwise delays of messages would cause writes.</summary>
    private static readonly TimeSpan RaiseMin = TimeSpan.FromMilliseconds(50);

    private static readonly TimeSpan AskTimeEvery = TimeSpan.FromMilliseconds(100);

    /// <summary>One time to live. Only the clock changes it.</summary>
    internal sealed class Entry(byte[] key, ulong hash) : IKeyEntry<Entry>
    {
        public byte[] KeyBytes => key;

        public ReadOnlyMemory<byte> Key => key;

        public ulong Hash => hash;

        public Entry? Next { get; set; }

        public ulong Stamp;
        public TimeSpan TimeToLive;

        /// <inheritdoc cref="ContentHead.Date"/>
        public ulong Date;

        /// <inheritdoc cref="ContentHead.LacksDate"/>
        public bool LacksDate;

        /// <summary>The running time at which this node accepted the time to live.</summary>
        public Instant Since;

        /// <summary>No node has counted from before this running time. It is not recovered after a restart.</summary>
        public Instant Earliest = Instant.Never;
        public Instant Due = Instant.Never;
        public Instant QueuedFor = Instant.Never;
        public bool WasTaken;

        /// <summary>Whether the count continues that of a peer.</summary>
        public bool WasRaised;
        public bool IsUnrecorded;
    }

    private readonly KeyTable<Entry> _entries = new();
    private readonly PriorityQueue<Entry, Instant> _queue = new();

    /// <summary>The raised counts that the journal lacks. It has each entry at most once.</summary>
    private readonly Queue<Entry> _unrecorded = new();

    /// <summary>The process's clock when the running time was zero; it may lie before the clock's start.</summary>
    private Instant _origin;
    private Instant _recordDue = new(long.MinValue);

    /// <summary>The entries of registers with a time to live.</summary>
    private int _valid;

    /// <summary>Whether the counts include the time of the stop before this start.</summary>
    private bool _hasCountedStop;

    /// <summary>Whether the clocks disagreed then. A further voter can show that the stop was longer.</summary>
    private bool _mayLackPartOfStop;

    /// <summary>Null for registers that count only running time.</summary>
    public ExpiryDates? Dates { get; set; }

    /// <summary>Whether an entry may lack its date. The <see cref="DatingPass"/> resets it.</summary>
    public bool MayLackDates { get; set; }

    /// <summary>The number of entries. Some belong to registers that no longer have a time to live.</summary>
    public int Count => _entries.Count;

    /// <summary>The entries of the registers with a time to live.</summary>
    public IEnumerable<Entry> Entries => _queue.UnorderedItems
        .Where(static item => item.Element.Stamp != 0 && item.Priority == item.Element.QueuedFor)
        .Select(static item => item.Element);

    /// <summary>Whether the journal lacks a raised count.</summary>
    public bool HasUnrecorded => _unrecorded.Count > 0;

    /// <summary>The next time to look for expired registers. No register expires before it.</summary>
    public Instant Next => _queue.TryPeek(out _, out var due) ? _origin + (due - default(Instant)) : Instant.Never;

    /// <summary>The clock may have stopped up to this time, so a duration that begins there can be too short.</summary>
    public Instant StoppedAt { get; private set; } = new(long.MinValue);

    /// <summary>The clock has stopped for a while, and the other nodes have counted on.</summary>
    public void ForgetBounds(Instant now)
    {
        StoppedAt = now;
        foreach (var (entry, _) in _queue.UnorderedItems)
        {
            entry.Earliest = Instant.Never;
        }
    }

    /// <summary>Continues the running time after a start.</summary>
    /// <param name="now">The current time.</param>
    /// <param name="runningTime">The running time that was recovered, in milliseconds.</param>
    public void Resume(Instant now, ulong runningTime) =>
        _origin = now + -TimeSpan.FromMilliseconds(runningTime == 0 && _entries.Count == 0 ? FirstStart : runningTime);

    /// <summary>Raises all counts to the ages that their dates show, once the node knows the time of day.</summary>
    /// <returns>When to call again, so that ended registers are removed without a request.</returns>
    public Instant CountStop(Instant now)
    {
        if (_entries.Count == 0)
        {
            return Instant.Never;
        }
        if (_mayLackPartOfStop && Dates!.Now is { IsNarrow: true } time)
        {
            RaiseAllToDates(now, time);
        }
        return AwaitsTimeOfDay(now) || _mayLackPartOfStop ? now + AskTimeEvery : Instant.Never;
    }

    /// <summary>Whether the node cannot tell yet if a register with a date has ended during its stop.</summary>
    public bool AwaitsTimeOfDay(Instant now)
    {
        if (_hasCountedStop || Dates is null)
        {
            return false;
        }
        if (Dates.Now is not { } time)
        {
            return true;
        }
        RaiseAllToDates(now, time);
        return false;
    }

    /// <summary>Whether a new time to live must wait, because it would get no date now, but soon.</summary>
    public bool AwaitsDates(Instant now) =>
        Dates is not null && (Dates.AreAllowed ? AwaitsTimeOfDay(now) : Dates.AreDue());

    /// <summary>This node has just accepted a time to live that an earlier ballot has set.</summary>
    public void AcceptedLate(Instant now, ReadOnlySpan<byte> key, ulong hash) =>
        RaiseToDate(now, _entries.Find(hash, key)!, Dates?.Now);

    /// <summary>The running time in milliseconds, rounded down.</summary>
    public ulong RunningTime(Instant now) => (ulong)(now - _origin).TotalMilliseconds;

    /// <summary>
    /// Whether the running time should be recorded again. A restart makes registers live longer by the time since the
    /// last record. So the interval is a part of the shortest time that a register has left.
    /// </summary>
    /// <param name="now">The current time.</param>
    /// <param name="next">When the next record is due.</param>
    public bool TryTakeRecordDue(Instant now, out Instant next)
    {
        var isDue = _entries.Count > 0 && now >= _recordDue;
        if (isDue)
        {
            _recordDue = now + RecordInterval(Next - now);
        }
        next = _entries.Count > 0 ? _recordDue : Instant.Never;
        return isDue;
    }

    private static TimeSpan RecordInterval(TimeSpan timeLeft)
    {
        var interval = timeLeft / RecordsPerTimeToLive;
        return interval < RecordIntervalMin ? RecordIntervalMin
            : interval > RecordIntervalMax ? RecordIntervalMax : interval;
    }

    /// <summary>Takes the time to live of a value that this node has accepted.</summary>
    /// <returns>Whether it was not known before. Then the running time belongs into the journal.</returns>
    public bool Accepted(Instant now, ReadOnlySpan<byte> key, ulong hash, in ContentHead head)
    {
        if (_entries.Count == 0 && head.TimeToLive == 0)
        {
            return false;
        }
        var entry = _entries.Find(hash, key);
        if (entry?.Stamp == head.ExpiryStamp)
        {
            var isDateNew = entry.Date == 0 && head.Date != 0;
            TakeDate(entry, head);
            if (isDateNew)
            {
                RaiseToDate(now, entry, Dates?.Now); // The count can lack a stop.
            }
            return false;
        }
        Set(entry, RunningAt(now), key, hash, head);
        if (head.TimeToLive == 0)
        {
            return false;
        }
        _recordDue = Instant.Min(_recordDue, now + RecordInterval(TimeSpan.FromMilliseconds(head.TimeToLive)));
        return true;
    }

    /// <summary>Takes a value from the journal or a checkpoint.</summary>
    public void Recovered(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (_entries.Count == 0 || !ContentHead.TryRead(value, out var head)
            || _entries.Find(KeyHash.Of(key), key) is not { } entry)
        {
            return;
        }
        if (entry.Stamp == head.ExpiryStamp)
        {
            TakeDate(entry, head);
        }
        else
        {
            Invalidate(entry);
        }
    }

    /// <summary>Takes the running time at which the time to live of a value had been accepted.</summary>
    /// <returns>False if the value has no time to live.</returns>
    public bool TryRecover(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, ulong since)
    {
        if (!ContentHead.TryRead(value, out var head) || head.TimeToLive == 0)
        {
            return false;
        }
        var hash = KeyHash.Of(key);
        Set(_entries.Find(hash, key), default(Instant) + TimeSpan.FromMilliseconds(since), key, hash, head);
        return true;
    }

    /// <summary>
    /// The running time at which this node accepted the time to live of a register, in milliseconds, never too early.
    /// </summary>
    /// <returns>Null if the register has no time to live that this node knows.</returns>
    public ulong? SinceOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        _entries.Count > 0 && ContentHead.TryRead(value, out var head) && head.TimeToLive != 0
        && _entries.Find(KeyHash.Of(key), key) is { } entry && entry.Stamp == head.ExpiryStamp
            ? (ulong)Math.Max(0, (entry.Since - default(Instant)).TotalMilliseconds) + 1 : null;

    /// <summary>The age of the time to live that this node has accepted; null if the register has none.</summary>
    public Age? AgeOf(Instant now, ReadOnlySpan<byte> key, ulong hash)
    {
        if (_entries.Find(hash, key) is not { Stamp: not 0 } entry)
        {
            return null;
        }
        return new Age(
            entry.Stamp, CountOf(now, entry), entry.Earliest == Instant.Never ? null : RunningAt(now) - entry.Earliest);
    }

    /// <summary>See <see cref="Age.Least"/>. A recovered time is rounded up, so it can lie in the future.</summary>
    public TimeSpan CountOf(Instant now, Entry entry) => RunningAt(now) - Instant.Min(entry.Since, RunningAt(now));

    public Entry? Find(ReadOnlySpan<byte> key) => _entries.Find(KeyHash.Of(key), key);

    /// <summary>Takes the next key whose raised count belongs into the journal.</summary>
    public bool TryTakeUnrecorded(out byte[] key)
    {
        while (_unrecorded.TryDequeue(out var entry))
        {
            entry.IsUnrecorded = false;
            if (entry.Stamp != 0)
            {
                key = entry.KeyBytes;
                return true;
            }
        }
        key = [];
        return false;
    }

    /// <summary>
    /// Continues from the count of a peer, if it is higher and belongs to the same time to live. The delay of the
    /// message is unknown, so it does not count.
    /// </summary>
    public bool TryRaise(Instant now, ReadOnlySpan<byte> key, ulong hash, in Age age)
    {
        var since = RunningAt(now) + -age.Least;
        if (_entries.Find(hash, key) is not { Stamp: not 0 } entry || entry.Stamp != age.Stamp
            || since + RaiseMin > entry.Since)
        {
            return false;
        }
        (entry.Since, _recordDue) = (since, now);
        entry.WasRaised = true;
        if (!entry.IsUnrecorded)
        {
            entry.IsUnrecorded = true;
            _unrecorded.Enqueue(entry);
        }
        Postpone(entry, since + entry.TimeToLive * (1 + driftMax));
        return true;
    }

    /// <summary>Stores <see cref="Age.Most"/> for the time to live that <see cref="AgeOf"/> has returned.</summary>
    public void SetAgeMost(Instant now, ReadOnlySpan<byte> key, ulong hash, TimeSpan most) =>
        _entries.Find(hash, key)!.Earliest = RunningAt(now) + -most;

    /// <summary>Whether this node may propose the removal of a register.</summary>
    public bool HasExpired(
        Instant now, ReadOnlySpan<byte> key, ulong hash, ulong stamp, ulong timeToLive, ulong date) =>
        stamp != 0 && LeastAgeOf(now, key, hash, stamp, date) >= TimeSpan.FromMilliseconds(timeToLive) * (1 + driftMax);

    /// <summary>
    /// The least age of a value's time to live. The date counts if this node has missed the time to live or its date.
    /// </summary>
    public TimeSpan LeastAgeOf(Instant now, ReadOnlySpan<byte> key, ulong hash, ulong stamp, ulong date)
    {
        var own = _entries.Find(hash, key) is { } entry && entry.Stamp == stamp ? entry : null;
        var counted = own is null ? TimeSpan.Zero : CountOf(now, own);
        var dated = date == 0 || own is { Date: not 0 } ? TimeSpan.Zero : ExpiryDates.AgeOf(date, Dates?.Now);
        return counted > dated ? counted : dated;
    }

    /// <summary>Whether the register that this node has accepted has expired, or can have during the stop.</summary>
    public bool MayHaveExpired(Instant now, ReadOnlySpan<byte> key) =>
        _entries.Count > 0 && Find(key) is { Stamp: not 0 } entry
        && ((entry.Date != 0 && AwaitsTimeOfDay(now)) || CountOf(now, entry) >= entry.TimeToLive * (1 + driftMax));

    /// <summary>
    /// Takes a register that has expired. The same register is returned again after <paramref name="retryAfter"/>,
    /// unless this node has accepted its removal or a new time to live.
    /// </summary>
    /// <param name="now">The current time.</param>
    /// <param name="retryAfter">The time after which the register is returned again.</param>
    /// <param name="key">The register.</param>
    /// <param name="hash">The hash of the key.</param>
    /// <param name="isFirst">Whether the register is returned for the first time.</param>
    public bool TryTakeExpired(
        Instant now, TimeSpan retryAfter, out ReadOnlyMemory<byte> key, out ulong hash, out bool isFirst)
    {
        now = RunningAt(now);
        while (_queue.TryPeek(out var entry, out var queuedFor) && queuedFor <= now)
        {
            _queue.Dequeue();
            if (queuedFor != entry.QueuedFor)
            {
                continue; // The entry was queued again for an earlier time.
            }
            entry.QueuedFor = Instant.Never;
            if (entry.Stamp == 0)
            {
                _entries.Remove(entry);
            }
            else if (entry.Due > now)
            {
                Postpone(entry, entry.Due);
            }
            else
            {
                Postpone(entry, now + retryAfter);
                (key, hash, isFirst) = (entry.Key, entry.Hash, !entry.WasTaken);
                entry.WasTaken = true;
                return true;
            }
        }
        (key, hash, isFirst) = (default, 0, false);
        return false;
    }

    private void RaiseAllToDates(Instant now, TimeBounds time)
    {
        _hasCountedStop = true;
        _mayLackPartOfStop = !time.IsNarrow;
        foreach (var entry in Entries.Where(static entry => entry.Date != 0).ToList())
        {
            RaiseToDate(now, entry, time);
        }
    }

    /// <summary>The journal needs no record of this, because each start repeats it.</summary>
    private void RaiseToDate(Instant now, Entry entry, TimeBounds? time)
    {
        var since = RunningAt(now) + -ExpiryDates.AgeOf(entry.Date, time);
        if (entry.Date != 0 && since < entry.Since)
        {
            entry.Since = since;
            Postpone(entry, since + entry.TimeToLive * (1 + driftMax));
        }
    }

    private void TakeDate(Entry entry, in ContentHead head)
    {
        entry.Date = head.Date;
        entry.LacksDate = head.LacksDate;
        MayLackDates |= head.LacksDate;
    }

    private Instant RunningAt(Instant now) => default(Instant) + (now - _origin);

    private void Set(Entry? entry, Instant since, ReadOnlySpan<byte> key, ulong hash, in ContentHead head)
    {
        if (head.TimeToLive == 0)
        {
            if (entry is not null)
            {
                Invalidate(entry);
            }
            return;
        }
        if (entry is null)
        {
            entry = new Entry(key.ToArray(), hash);
            _entries.Add(entry);
        }
        _valid += entry.Stamp == 0 ? 1 : 0;
        (entry.Stamp, entry.Since, entry.Earliest, entry.WasTaken) = (head.ExpiryStamp, since, Instant.Never, false);
        entry.WasRaised = false;
        TakeDate(entry, head);
        entry.TimeToLive = TimeSpan.FromMilliseconds(head.TimeToLive);
        Postpone(entry, since + entry.TimeToLive * (1 + driftMax));
    }

    private void Postpone(Entry entry, Instant due)
    {
        entry.Due = due;
        if (due < entry.QueuedFor)
        {
            entry.QueuedFor = due;
            _queue.Enqueue(entry, due);
            CleanUp();
        }
    }

    /// <summary>
    /// The register has no time to live any more. The queue still refers to the entry, and the register uses it again if
    /// it gets a new time to live.
    /// </summary>
    private void Invalidate(Entry entry)
    {
        _valid -= entry.Stamp == 0 ? 0 : 1;
        (entry.Stamp, entry.Due) = (0, Instant.Never);
        entry.LacksDate = false;
        CleanUp();
    }

    /// <summary>
    /// Removes obsolete items from the queue when they are the larger part. Otherwise deleted registers would use memory
    /// until their times to live end.
    /// </summary>
    private void CleanUp()
    {
        if (_queue.Count <= ObsoleteMax + 2 * _valid)
        {
            return;
        }
        var valid = new List<(Entry, Instant)>(_valid);
        foreach (var (entry, due) in _queue.UnorderedItems)
        {
            if (due != entry.QueuedFor)
            {
                continue;
            }
            entry.QueuedFor = Instant.Never;
            if (entry.Stamp == 0)
            {
                _entries.Remove(entry);
            }
            else
            {
                valid.Add((entry, entry.Due));
            }
        }
        _queue.Clear();
        _queue.EnqueueRange(valid);
        valid.ForEach(static item => item.Item1.QueuedFor = item.Item2);
    }
}
