using Synod.Paxos;

namespace Synod.Engine.Proofs;

/// <summary>Measures for how long all verdicts have shown a <see cref="Handicap"/> of this node in one store.</summary>
internal sealed class HandicapWatch
{
    /// <summary>It is longer than one probe, so a single late one causes no action.</summary>
    public static readonly TimeSpan ConfirmedAfter = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan PauseBeforeConfirmed = TimeSpan.FromMilliseconds(400);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);

    /// <summary>Verdicts that are further apart say nothing about the time between them.</summary>
    private static readonly TimeSpan GapMax = TimeSpan.FromSeconds(8);

    /// <summary>A successor would most likely get the same overload.</summary>
    private static readonly TimeSpan OverloadTimeMin = TimeSpan.FromMinutes(2);

    /// <summary>A shorter pause of an overload does not begin its wait again.</summary>
    private static readonly TimeSpan OverloadPauseMax = TimeSpan.FromSeconds(12);

    /// <summary>For each handicap, since when all verdicts have shown it or a later one.</summary>
    private readonly Instant[] _since = new Instant[(int)Handicap.Fault + 1];

    /// <summary>One measurement is enough, because a busy machine makes a line look narrow, and never wide.</summary>
    private bool _wereOthersWide;

    /// <summary>The first and the last verdict with a handicap since the last long pause.</summary>
    private (Instant First, Instant Last)? _run;

    public MemberVerdict? Verdict { get; private set; }

    public Handicap Current { get; private set; }

    public void Take(MemberVerdict verdict, Handicap handicap, bool areOthersWide)
    {
        var lasting = IsRecent(verdict.AskedAt) ? Current : Handicap.None;
        for (var begun = lasting + 1; begun <= handicap; begun++)
        {
            _since[(int)begun] = verdict.AskedAt;
        }
        if (handicap != Handicap.None)
        {
            var first = _run is { } run && verdict.AskedAt - run.Last < OverloadPauseMax ? run.First : verdict.AskedAt;
            _run = (first, verdict.AskedAt);
        }
        _wereOthersWide = areOthersWide || (_wereOthersWide && lasting != Handicap.None);
        Verdict = verdict;
        Current = handicap;
    }

    /// <summary>Each leadership gets the whole wait for an overload, whatever this node has lacked before.</summary>
    public void RestartOverloadWait() => _run = null;

    public bool IsRecent(Instant now) => Current != Handicap.None && now - Verdict!.AskedAt < GapMax;

    public bool HasLasted(TimeSpan time) => HasLasted(Handicap.Overload, time);

    /// <summary>Whether another member should take over. A backlog must last for the given time.</summary>
    public bool IsConfirmed(TimeSpan backlogTime) =>
        HasFaultLasted(ConfirmedAfter) || (_wereOthersWide && HasBacklogLasted(backlogTime));

    public bool HasFaultLasted(TimeSpan time) => HasLasted(Handicap.Fault, time);

    /// <summary>Whether a further verdict is due, to confirm the handicap or to show its end.</summary>
    public bool NeedsVerdict(Instant now) => Current != Handicap.None
        && now - Verdict!.DecidedAt >= (HasLasted(ConfirmedAfter) ? Pause : PauseBeforeConfirmed);

    private bool HasBacklogLasted(TimeSpan time) => HasLasted(Handicap.Backlog, time) || HasOverloadLasted(time);

    /// <summary>On fast lines, a probe passes now and then. So clean verdicts in between do not count.</summary>
    private bool HasOverloadLasted(TimeSpan time) => Current == Handicap.Overload
        && _run?.Last - _run?.First >= (time > OverloadTimeMin ? time : OverloadTimeMin);

    private bool HasLasted(Handicap least, TimeSpan time) =>
        Current >= least && Verdict!.AskedAt - _since[(int)least] >= time;
}
