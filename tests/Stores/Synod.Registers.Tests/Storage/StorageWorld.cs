using System.Collections.Immutable;
using Synod.Contracts;
using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Registers.Storage;
using Synod.Simulation.Disk;
using Synod.Storage.Journals;

namespace Synod.Registers.Tests.Storage;

/// <summary>
/// A node's storage of registers on a simulated disk, and a model of it: the contents of the table after each record.
/// </summary>
internal sealed class StorageWorld
{
    public static readonly JournalOptions Journal = new()
    {
        Identity = new DataIdentity(7),
        SegmentBytes = 4096,
        BatchBytesMax = 2048,
        GatheredBytesMax = 2048,
        WriteBytesMax = 2048,
        CarryBytesMax = 80,
    };

    public static readonly CheckpointOptions Checkpoints = new()
    {
        JournalBytesMin = 2500,
        JournalPerCheckpointMin = 1,
        SliceBytes = 500,
        RetryAfter = TimeSpan.FromMilliseconds(5),
    };

    private static readonly Moment Nothing =
        new(ImmutableSortedDictionary.Create<byte[], RegisterState>(RandomRegisters.KeyOrder), 0, 0);

    private readonly Random _random;
    private readonly JournalOptions _journal;
    private readonly SortedDictionary<ulong, Moment> _history = new() { [0] = Nothing };
    private Moment _present = Nothing;
    private SimulatedDisk _journalDisk = null!;
    private SimulatedDisk _checkpointDisk = null!;
    private ulong _round;
    private int _steps;
    private bool _journalIsSlow;

    public StorageWorld(int seed, TimeSpan? verifyPause = null)
    {
        _journal = Journal with { VerifyPauseMin = verifyPause };
        _random = new Random(seed);
        Medium = new SimulatedMedium(new SplitMix64((ulong)seed).Next);
        Open();
    }

    public SimulatedMedium Medium { get; }

    public RegisterStorage Storage { get; private set; } = null!;

    public Instant Now { get; private set; } = new(1_000_000_000);

    /// <summary>The requests to the disk since the last start.</summary>
    public int Requests { get; private set; }

    public bool IsTakingCheckpoint => _checkpointDisk.UnderWay.Count > 0;

    public long CheckpointsTaken { get; private set; }

    public long SegmentsRemoved { get; private set; }

    /// <summary>Starts the storage, and compares what it has recovered with the model.</summary>
    public void Open()
    {
        var persisted = Storage?.Records.PersistedUpTo ?? 0;
        (_journalDisk, _checkpointDisk) = (Medium.Open(), Medium.Open());
        Storage = new RegisterStorage(_journal, Checkpoints, 0.01, static () => { }, static () => { });
        var opening = Storage.Open(_journalDisk, _checkpointDisk);
        while (!opening.Step())
        {
        }
        Storage.Start(opening, _journalDisk);

        var last = opening.Report!.LastNumber;
        Assert.True(last >= persisted, $"record {persisted} was reported as durable, but the last one is {last}");
        _present = _history[last];
        RandomRegisters.AssertEqual(_present.States, Storage.Table);
        Assert.True(Storage.Mark >= _present.Mark && Storage.Floor >= _present.Floor);
        foreach (var lost in _history.Keys.Where(number => number > last).ToArray())
        {
            _history.Remove(lost);
        }

        Requests = 0;
        foreach (var disk in (SimulatedDisk[])[_journalDisk, _checkpointDisk])
        {
            disk.CompletesByHand = true;
            disk.OnSubmit = _ => Requests++;
        }
    }

    /// <summary>Some registers change. Then both actors have a turn, and the disks complete some requests.</summary>
    public void Step()
    {
        var changes = Storage.Records.HasRoom ? _random.Next(4) : 0;
        for (var i = 0; i < changes; i++)
        {
            Change();
        }
        TurnCore();
        if (changes > 0)
        {
            _history[Storage.Records.LastRecord] = _present;
        }
        if (_random.Next(3) > 0)
        {
            TurnJournal();
        }
        // While the journal is slow, a checkpoint can reach its end before the records of its states are durable.
        _journalIsSlow = _steps++ % 25 == 0 ? _random.Next(3) == 0 : _journalIsSlow;
        for (var i = _random.Next(4); i > 0; i--)
        {
            _ = !_journalIsSlow && _random.Next(2) == 0 ? _journalDisk.CompleteOne() : _checkpointDisk.CompleteOne();
        }
    }

    /// <summary>Nothing changes, until both disks are idle.</summary>
    public void Settle()
    {
        for (var idle = 0; idle < 50; idle++)
        {
            TurnCore();
            TurnJournal();
            while (_journalDisk.CompleteOne() || _checkpointDisk.CompleteOne())
            {
                idle = 0;
            }
        }
    }

    public void Pass(TimeSpan time) => Now += time;

    /// <summary>The machine loses power, or the process dies.</summary>
    public void Crash()
    {
        CheckpointsTaken += Storage.CheckpointsTaken;
        SegmentsRemoved += Storage.Journal!.SegmentsRemoved;
        if (_random.Next(2) == 0)
        {
            Medium.LosePower();
        }
        else
        {
            Medium.KillProcess();
        }
    }

    private void TurnCore()
    {
        while (Storage.TryTakeEvent(Now, out var e))
        {
            Assert.NotEqual(JournalEventKind.Fault, e.Kind);
        }
        Storage.Turn(Now);
        Now += TimeSpan.FromMilliseconds(1);
    }

    private void TurnJournal() => Storage.JournalTurn(Now);

    private void Change()
    {
        var key = RandomRegisters.Key(_random, endBytesMax: 3);
        var records = Storage.Records;
        _round++;
        switch (_random.Next(8))
        {
            case 0:
                records.AddMark(_round);
                _present = _present with { Mark = _round };
                break;
            case 1 or 2:
                records.AddFloor(_round);
                records.AddRemoved(key, 0);
                Storage.Table.Remove(key);
                _present = _present with { States = _present.States.Remove(key), Floor = _round };
                break;
            default:
                var state = RandomRegisters.State(_random, _round, valueBytesMax: 200);
                // As in an acceptor, the accepted ballot never falls.
                state = state.AcceptedValue is null ? state : state with { AcceptedBallot = state.Promised };
                Patch? patch = null;
                if (Storage.Table.Find(key) is { AcceptedValue: { } before } old)
                {
                    byte[] after = [(byte)_round, .. before.Span[..(before.Length * 7 / 8)]];
                    state = state with { AcceptedBallot = state.Promised, AcceptedValue = new Value(after) };
                    patch = PatchSearch.Between(old.AcceptedBallot, before.Span, after);
                }
                records.Add(key, 0, state, patch);
                Storage.Table.Set(key, state);
                _present = _present with { States = _present.States.SetItem(key, state) };
                break;
        }
    }

    private sealed record Moment(ImmutableSortedDictionary<byte[], RegisterState> States, ulong Mark, ulong Floor);
}
