using Synod.KeyValue.Commands;

namespace Synod.KeyValue.Leases;

/// <summary>
/// The deadlines of leases, on the clock of the leader. Nothing in this class is replicated, so a renewal writes
/// nothing to disk. A new leader calls <see cref="Restart"/>, which can make a deadline later but never earlier.
/// </summary>
/// <remarks>
/// A lease lives slightly longer than the time that its holder is told. This margin covers the delay of the answer and
/// clocks that run at different speeds. If a lease is not renewed for half of its time, the leader records the
/// remaining time (<see cref="CommandKind.LeaseCheckpoint"/>). A renewal of such a lease first has to clear the
/// record. So every member can count the recorded time down. A new leader cannot know which of the other leases are
/// silent. It gives them a grace of half their time, in which a renewal waits for no write. It records the rest of the
/// grace, so that further changes of leader do not extend it. See docs/decisions/0008.
/// </remarks>
internal sealed class LeaseSchedule
{
    internal const long MicrosecondsPerSecond = 1_000_000;

    /// <summary>
    /// The margin is one second plus the time to live divided by this. With the <see cref="LeaseClock"/>, that
    /// covers the drift of clocks.
    /// </summary>
    private const int DriftShare = 1024;

    private const int UnpromisedShare = 32;

    /// <summary>The shortest time between two checkpoints of a lease.</summary>
    private const ulong CheckpointAfterMin = MicrosecondsPerSecond;

    /// <summary>The longest time between two checkpoints of a lease that is not renewed.</summary>
    private const ulong CheckpointAfterMax = 600 * MicrosecondsPerSecond;

    /// <summary>The time after which an expiry is proposed again. An alarm can refuse the first one.</summary>
    private const ulong ExpireAgainAfter = 5 * MicrosecondsPerSecond;

    /// <summary>The checkpoints of leases that are renewed in their grace are cleared together, this often.</summary>
    private const ulong ClearEvery = MicrosecondsPerSecond / 10;

    private readonly LeaseTable _leases;

    internal LeaseSchedule(LeaseTable leases) => _leases = leases;

    /// <summary>The current time in microseconds, from an arbitrary start.</summary>
    public ulong Now { get; private set; }

    /// <summary>
    /// The time of the next call of <see cref="TakeDue"/>; <see cref="ulong.MaxValue"/> if there are no leases.
    /// </summary>
    public ulong NextDue => _leases.First == 0 ? ulong.MaxValue : _leases[_leases.First].NextDue;

    /// <summary>The time from a grant or a renewal to the deadline in microseconds, including the margin.</summary>
    internal static ulong FullTime(long ttlSeconds)
    {
        var time = (ulong)ttlSeconds * MicrosecondsPerSecond;
        return time + (time / DriftShare) + MicrosecondsPerSecond;
    }

    /// <summary>
    /// The part of a remaining time that no answer promises, because the leader's clock can be fast. It leaves half a
    /// second of the margin for the delay of the answer, so that a prompt one has the whole time to live.
    /// </summary>
    internal static long DriftOf(ulong left, long ttlSeconds) => (long)Math.Min(
        left / UnpromisedShare, ((ulong)ttlSeconds * MicrosecondsPerSecond / DriftShare) + (MicrosecondsPerSecond / 2));

    /// <summary>Advances the clock.</summary>
    public void Advance(ulong microseconds) => Now = checked(Now + microseconds);

    /// <summary>
    /// Sets all deadlines when this node becomes the leader. Every command of earlier leaders must be applied. A lease
    /// gets its full time from now on, or what is left of the time that an earlier leader recorded.
    /// </summary>
    public void Restart()
    {
        foreach (var number in _leases.All.ToArray())
        {
            ref var record = ref _leases[number];
            record.HasOpenCheckpoint = false;
            // A leader that has not repeated a checkpoint may have reported its whole time to a client.
            var isCounted = record.CheckpointTerm != 0 && record.CheckpointTerm == _leases.Term - 1;
            var counted = isCounted ? WithoutDrift(Now - record.CheckpointAt) : 0;
            var grace = record.Checkpoint == 0 ? PauseOf(in record) : isCounted ? record.CheckpointGrace : 0;
            record.GraceUntil = Now + (record.Checkpoint == 0 ? grace : Rest(grace, counted));
            // During a grace, the last leader may have renewed the lease until its end.
            Start(number, grace != 0 ? FullTime(record.TtlSeconds) : Rest(record.Checkpoint, counted));
        }
    }

    /// <summary>Renews a lease.</summary>
    public LeaseAnswer Renew(long id)
    {
        var number = _leases.Find(id);
        if (number == 0)
        {
            return default;
        }
        ref var record = ref _leases[number];
        if (record.Deadline <= Now)
        {
            return Answer(in record, LeaseState.Pending); // The lease is expired, and its end may be proposed already.
        }
        var isRecorded = record.Checkpoint != 0 || record.HasOpenCheckpoint;
        if (isRecorded && record.GraceUntil <= Now)
        {
            // The next leader would use the recorded time, which is shorter than the time in the answer. So the
            // checkpoint must be cleared first.
            record.WantsFullTime = true;
            SetNextDue(number, 0); // The holder waits, so it goes before all other checkpoints.
            return Answer(in record, LeaseState.Pending);
        }
        Start(number, FullTime(record.TtlSeconds));
        if (isRecorded)
        {
            // Otherwise the next renewals would wait for the clearing, which can lie behind many long values.
            record.GraceUntil = Now + PauseOf(in record);
            record.WantsFullTime = true;
            SetNextDue(number, Now - (Now % ClearEvery) + ClearEvery);
        }
        return Answer(in record, LeaseState.Alive);
    }

    /// <summary>Returns the remaining time of a lease without a renewal.</summary>
    public LeaseAnswer Find(long id)
    {
        var number = _leases.Find(id);
        return number == 0 ? default : Answer(in _leases[number], LeaseState.Alive);
    }

    /// <summary>
    /// Collects the expiries and checkpoints that the leader has to propose now. The caller waits for the result of
    /// that proposal before it calls this again.
    /// </summary>
    /// <param name="ended">Receives the ids of expired leases.</param>
    /// <param name="checkpoints">Receives leases with their remaining time.</param>
    public void TakeDue(List<long> ended, List<LeaseTimeLeft> checkpoints)
    {
        var keys = 0;
        while (NextDue <= Now && keys < LeaseLimits.ExpiredKeysPerCommandMax
            && ended.Count < LeaseLimits.LeasesPerCommandMax && checkpoints.Count < LeaseLimits.LeasesPerCommandMax)
        {
            var number = _leases.First;
            ref var record = ref _leases[number];
            if (record.Deadline <= Now)
            {
                ended.Add(record.Id);
                keys += record.Weight;
                SetNextDue(number, Now + ExpireAgainAfter);
                continue;
            }
            var grace = record.WantsFullTime ? 0 : Rest(record.GraceUntil, Now);
            var left = record.WantsFullTime ? 0
                : grace != 0 ? FullTime(record.TtlSeconds) + grace : record.Deadline - Now;
            if (left != 0 || record.Checkpoint != 0 || record.HasOpenCheckpoint)
            {
                checkpoints.Add(new LeaseTimeLeft(record.Id, left));
                record.HasOpenCheckpoint = true;
            }
            record.WantsFullTime = false;
            SetNextDue(number, grace != 0 ? record.GraceUntil : NextDueOf(in record));
        }
    }

    /// <summary>Makes a checkpoint due for the leases that have one, or for all.</summary>
    internal void RecordSoon(bool all)
    {
        foreach (var number in _leases.All.ToArray())
        {
            if ((all || _leases[number].Checkpoint != 0) && _leases[number].Deadline > Now)
            {
                SetNextDue(number, Math.Min(_leases[number].NextDue, Now));
            }
        }
    }

    /// <summary>Starts the time of a lease that was granted or installed from a snapshot.</summary>
    internal void Add(uint number) => Start(number, FullTime(_leases[number].TtlSeconds));

    private static ulong Rest(ulong time, ulong passed) => time > passed ? time - passed : 0;

    /// <summary>The time that has surely passed on the clock of another member.</summary>
    private static ulong WithoutDrift(ulong time) => time - (time / DriftShare);

    /// <summary>The silence after which a lease gets a checkpoint.</summary>
    private static ulong PauseOf(in LeaseRecord record) =>
        Math.Clamp(FullTime(record.TtlSeconds) / 2, CheckpointAfterMin, CheckpointAfterMax);

    private void Start(uint number, ulong left)
    {
        ref var record = ref _leases[number];
        record.Deadline = checked(Now + left);
        record.WantsFullTime = false;
        SetNextDue(number, NextDueOf(in record));
    }

    private ulong NextDueOf(in LeaseRecord record) => Math.Min(record.Deadline, Now + PauseOf(in record));

    private void SetNextDue(uint number, ulong time)
    {
        _leases[number].NextDue = time;
        _leases.Moved(number);
    }

    private LeaseAnswer Answer(in LeaseRecord record, LeaseState status) =>
        new(status, record.TtlSeconds, Rest(record.Deadline, Now));
}
