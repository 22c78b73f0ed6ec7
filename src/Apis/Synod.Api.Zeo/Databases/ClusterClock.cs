using Synod.Contracts.Messages;
using Synod.Engine;
using Synod.Engine.Requests;
using Synod.Objects;
using Synod.Paxos;

namespace Synod.Api.Zeo.Databases;

/// <summary>
/// The time for new transactions. Their numbers never fall, so one clock in the future would move them there for good.
/// So each node compares its clock with those of a majority, through the leader.
/// </summary>
internal sealed class ClusterClock(TimeProvider time)
{
    /// <summary>After so many answers without the time of a majority, the own clock counts.</summary>
    private const int EmptyAnswersMax = 30;

    /// <summary>The own clock is used within this difference, because reports can be many seconds late.</summary>
    private static readonly TimeSpan SkewMax = TimeSpan.FromSeconds(30);

    /// <summary>How far ahead a copied transaction may be. It allows for a source with a wrong time zone.</summary>
    private static readonly TimeSpan DemandAheadMax = TimeSpan.FromDays(1);

    private static readonly TimeSpan AskEvery = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AskAtStartEvery = TimeSpan.FromMilliseconds(100);
    private static readonly long TicksMax = new DateTime(3900, 1, 1, 0, 0, 0, DateTimeKind.Utc).Ticks;

    private readonly ClockReports _reports = new();
    private readonly TaskCompletionSource _known = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile Reading? _agreed;
    private volatile bool _isAsking;
    private int _emptyAnswers;
    private Instant _askDue;

    /// <summary>Ends after the first comparison. Commits wait for it.</summary>
    public Task Known => _known.Task;

    /// <summary>The time. Any thread may read it.</summary>
    public DateTime Now
    {
        get
        {
            var own = TimeOf(time.GetUtcNow().UtcTicks);
            var agreed = _agreed is { } last ? last.Time + time.GetElapsedTime(last.Timestamp) : own;
            return (own - agreed).Duration() <= SkewMax ? own : agreed;
        }
    }

    /// <summary>Why a client cannot demand a number for its transaction, or null.</summary>
    public string? ProblemOf(ulong tid) => tid <= TransactionTime.Of(Now + DemandAheadMax) ? null
        : $"the number {tid:x16} of the transaction is too high: it is more than a day in the future";

    /// <summary>Reports to the leader if that is due, and returns when the next turn is due.</summary>
    public Instant Turn(Instant now, IServiceHost host)
    {
        if (now < _askDue)
        {
            return _askDue;
        }
        if (!_isAsking && host.Status.Leader != NodeId.None)
        {
            var report = new ByteWriter(16);
            report.U32(host.Status.Self.Number);
            report.U64((ulong)time.GetUtcNow().UtcTicks);
            _isAsking = true;
            host.Submit(new Report(this, report.Memory));
        }
        return _askDue = now + (Known.IsCompleted ? AskEvery : AskAtStartEvery);
    }

    /// <summary>Answers a report on the leader.</summary>
    public ReadOnlyMemory<byte> Answer(ReadOnlyMemory<byte> report, IReadOnlyList<NodeId> voters)
    {
        var reader = new ByteReader(report);
        var (member, reported) = (new NodeId(reader.U32()), TimeOf(reader.I64()));
        var now = default(Instant) + time.GetElapsedTime(0);
        var answer = new ByteWriter(sizeof(long));
        if (!reader.IsBad && _reports.Take(now, member, reported, voters) is { } agreed)
        {
            answer.U64((ulong)agreed.Ticks);
        }
        return answer.Memory;
    }

    private static DateTime TimeOf(long ticks) =>
        new(Math.Clamp(ticks, DateTime.UnixEpoch.Ticks, TicksMax), DateTimeKind.Utc);

    private void Take(ReadOnlyMemory<byte> answer)
    {
        if (answer.Length == sizeof(long))
        {
            _agreed = new Reading(TimeOf(new ByteReader(answer).I64()), time.GetTimestamp());
        }
        if (_agreed is not null || ++_emptyAnswers >= EmptyAnswersMax)
        {
            _known.TrySetResult();
        }
        _isAsking = false;
    }

    private sealed record Reading(DateTime Time, long Timestamp);

    private sealed class Report(ClusterClock clock, ReadOnlyMemory<byte> bytes) : LeaderQuery(bytes)
    {
        public override bool TryAnswer(ReadOnlyMemory<byte> answer, TimeSpan age)
        {
            clock.Take(answer);
            return true;
        }

        public override void Fail(Failure failure) => clock._isAsking = false; // The next turn asks again.
    }
}
