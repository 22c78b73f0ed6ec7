using Synod.Contracts;
using Synod.Engine.Lifecycle;
using Synod.Explorer;
using Synod.Paxos;

namespace Synod.Engine.Tests;

/// <summary>A rule that a <see cref="ProgressWorld"/> breaks on purpose.</summary>
public enum ProgressBug
{
    None,
    RecordIsToldBeforeItsSync,
    PresentPositionCounts,
    WitnessKeepsTheLastReport,
    RunsHaveOneNumber,
}

/// <summary>
/// One journal and one witness, with the product's <see cref="JournalProgress"/>. The node syncs records and restarts,
/// and once its directory is replaced by a copy. The witness crashes, and then has only what it has saved.
/// </summary>
/// <remarks>A report arrives at any later time, often or never.</remarks>
internal sealed class ProgressWorld(ProgressBug bug = ProgressBug.None) : IWorld
{
    private const int RecordsMax = 4;
    private const int RunsMax = 4;
    private const int Node = 0;
    private const int Witness = 1;

    /// <summary>The first and the last position of each run. Each position between them has been reported.</summary>
    private readonly List<(ulong From, ulong UpTo)> _runs = [];

    /// <summary>The run that began with the copy; 0 if there is none.</summary>
    private int _runOfCopy;
    private Report _remembered;
    private Report _saved;

    /// <summary>Whether the witness has heard of a record that the copy lacks, and has not crashed since.</summary>
    private bool _hasEvidence;

    private enum Step
    {
        Sync,
        Restart,
        StartCopy,
        Hear,
        Save,
        Crash,
    }

    public static Property<ProgressWorld>[] Properties =>
    [
        Property.Always<ProgressWorld>("a journal that has lost nothing is never behind", static world =>
            world._runOfCopy != 0 || !world.Reports.Any(world.IsBehind)),
        Property.Always<ProgressWorld>("a witness of a lost record stops the first run of the copy", static world =>
            !world._hasEvidence || world._runOfCopy != world._runs.Count - 1 || world.IsBehind(world._remembered)),
        Property.Sometimes<ProgressWorld>("a copy with more records than it has lost is stopped", static world =>
            world._hasEvidence && world._runs[^1].UpTo > world._remembered.UpTo && world.IsBehind(world._remembered)),
    ];

    public IReadOnlyList<string> Lanes => ["node", "witness"];

    private IEnumerable<Report> Reports => _runs.SelectMany((run, number) => Enumerable
        .Range((int)run.From, (int)(run.UpTo - run.From) + (bug == ProgressBug.RecordIsToldBeforeItsSync ? 2 : 1))
        .Select(upTo => new Report(number, (ulong)upTo)));

    public void Reset(int initial)
    {
        _runs.Clear();
        _runs.Add((0, 0));
        _runOfCopy = 0;
        _remembered = _saved = default;
        _hasEvidence = false;
    }

    public void Write(StateWriter writer)
    {
        writer.WriteNumber((ulong)_runs.Count);
        foreach (var (from, upTo) in _runs)
        {
            writer.WriteNumber(from);
            writer.WriteNumber(upTo);
        }
        writer.WriteNumber((ulong)_runOfCopy);
        writer.WriteNumber(_remembered.Code);
        writer.WriteNumber(_saved.Code);
        writer.Write(_hasEvidence);
    }

    public void Read(ref StateReader reader)
    {
        _runs.Clear();
        for (var left = reader.ReadNumber(); left > 0; left--)
        {
            _runs.Add((reader.ReadNumber(), reader.ReadNumber()));
        }
        _runOfCopy = (int)reader.ReadNumber();
        _remembered = Report.OfCode(reader.ReadNumber());
        _saved = Report.OfCode(reader.ReadNumber());
        _hasEvidence = reader.ReadBool();
    }

    public void ListActions(ActionList actions)
    {
        if (_runs[^1].UpTo < RecordsMax)
        {
            actions.Add(new((int)Step.Sync, Node, 0));
        }
        if (_runs.Count < RunsMax)
        {
            actions.Add(new((int)Step.Restart, Node, 0));
            for (var copied = 0UL; _runOfCopy == 0 && copied < _runs[^1].UpTo; copied++)
            {
                actions.Add(new((int)Step.StartCopy, Node, copied));
            }
        }
        foreach (var report in Reports)
        {
            actions.Add(new((int)Step.Hear, Witness, report.Code));
        }
        actions.Add(new((int)Step.Save, Witness, 0));
        actions.Add(new((int)Step.Crash, Witness, 0));
    }

    public bool Apply(WorldAction action)
    {
        switch ((Step)action.Kind)
        {
            case Step.Sync:
                _runs[^1] = (_runs[^1].From, _runs[^1].UpTo + 1);
                break;
            case Step.Restart:
                _runs.Add((_runs[^1].UpTo, _runs[^1].UpTo));
                break;
            case Step.StartCopy:
                _runOfCopy = _runs.Count;
                _runs.Add((action.Argument, action.Argument));
                break;
            case Step.Hear:
                var report = Report.OfCode(action.Argument);
                if (bug == ProgressBug.WitnessKeepsTheLastReport
                    || ProgressOf(report).Replaces(ProgressOf(_remembered)))
                {
                    _remembered = report;
                }
                break;
            case Step.Save:
                _saved = _remembered;
                break;
            case Step.Crash:
                _remembered = _saved;
                _hasEvidence = false;
                break;
        }
        _hasEvidence |= _remembered.Run < _runOfCopy && _remembered.UpTo > _runs[_runOfCopy].From;
        return true;
    }

    public WorldEvent Describe(WorldAction action) => (Step)action.Kind switch
    {
        Step.Sync => new("syncs a record", Node),
        Step.Restart => new("restarts", Node, EventMark.Crashes),
        Step.StartCopy => new($"starts from a copy with {action.Argument} records", Node, EventMark.Crashes),
        Step.Hear => new($"hears {Report.OfCode(action.Argument)}", Witness, EventMark.Receives, Node),
        Step.Save => new("saves what it has heard", Witness),
        _ => new("restarts", Witness, EventMark.Crashes),
    };

    private bool IsBehind(Report claim)
    {
        var own = ProgressOf(new Report(_runs.Count - 1, _runs[^1].UpTo));
        return (bug == ProgressBug.PresentPositionCounts ? own with { From = own.UpTo } : own)
            .IsBehind(ProgressOf(claim));
    }

    private JournalProgress ProgressOf(Report report) => new(
        Origin: 1, new NodeId(1), Store: 0, new DataIdentity(1),
        bug == ProgressBug.RunsHaveOneNumber ? 0 : (ulong)report.Run, _runs[report.Run].From, report.UpTo);

    private readonly record struct Report(int Run, ulong UpTo)
    {
        public ulong Code => (UpTo * RunsMax) + (ulong)Run;

        public static Report OfCode(ulong code) => new((int)(code % RunsMax), code / RunsMax);
    }
}
