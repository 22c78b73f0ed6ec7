using Synod.Paxos;
using Synod.Paxos.Drivers;
using Synod.Paxos.Multi;
using Register = Synod.Paxos.Registers;

namespace Synod.Simulation.Library;

/// <summary>
/// Stands between a driver and its file, and outlives both. It judges that the file keeps each completed write, and
/// that the completed writes cover each vote that leaves. The planted bugs of the store are here too.
/// </summary>
internal sealed class JudgedStore(DriverWorld world, NodeId self) : IRecordStore
{
    private readonly Dictionary<Slot, Ballot> _accepted = [];
    private IRecordStore _file = null!;
    private List<byte[]> _completed = [];
    private IReadOnlyList<byte[]> _attempted = [];
    private IReadOnlyList<byte[]> _delayed = [];
    private Ballot _promised;
    private Slot _snapshot;
    private Ballot _highestLeft;

    public int Snapshots { get; private set; }

    /// <summary>How often a write has failed, and is there after the restart.</summary>
    public int SurvivingWrites { get; private set; }

    public JudgedStore Over(IRecordStore file)
    {
        _file = file;
        _delayed = [];
        return this;
    }

    public IReadOnlyList<byte[]> Load()
    {
        var found = _file.Load();
        if (!AreEqual(found, _completed))
        {
            SurvivingWrites++;
            if (!AreEqual(found, _attempted))
            {
                world.Verdicts.Add("store", $"{self} has written {_completed.Count} records, and finds {found.Count}");
            }
        }
        Remember(found, replaces: true);
        if (_promised < _highestLeft)
        {
            world.Verdicts.Add("votes", $"{self} has forgotten its promise of {_highestLeft}");
        }
        return world.Bug == DriverBug.SameLifeAgain && found.Count > 2
            ? [.. found.Where(static frame => PaxosCodec.Decode(frame) is not Started)]
            : found;
    }

    public void Append(IReadOnlyList<byte[]> records)
    {
        if (world.Bug == DriverBug.SendsBeforeSync && _completed.Count > 1)
        {
            (records, _delayed) = (_delayed, records);
        }
        _attempted = [.. _completed, .. records];
        _file.Append(records);
        Remember(records, replaces: false);
    }

    public void Replace(IReadOnlyList<byte[]> records)
    {
        if (world.Bug == DriverBug.SnapshotForgetsVotes)
        {
            records = [.. records.Where(
                static frame => PaxosCodec.Decode(frame) is not (StateRecord or Register.RegisterState))];
        }
        _attempted = records;
        _delayed = [];
        _file.Replace(records);
        Snapshots += _completed.Count > 0 ? 1 : 0;
        Remember(records, replaces: true);
    }

    public void JudgeLeaving(object message)
    {
        var (ballot, isAccepted) = message switch
        {
            Prepare prepare => (prepare.Ballot, true),
            Promise promise => (promise.Ballot, true),
            Accept accept => (accept.Ballot, true),
            Accepted vote => (vote.Ballot, HasAccepted(vote.First, vote.Last, vote.Ballot)),
            Register.Prepare prepare => (prepare.Ballot, true),
            Register.Reply { Kind: Register.ReplyKind.Promise } promise => (promise.Ballot, true),
            Register.Reply { Kind: Register.ReplyKind.Accepted } vote =>
                (vote.Ballot, _accepted.GetValueOrDefault(Slot.Zero) >= vote.Ballot),
            _ => (Ballot.None, true),
        };
        _highestLeft = Ballot.Max(_highestLeft, ballot);
        if (ballot > _promised || !isAccepted)
        {
            world.Verdicts.Add("votes", $"{self} sends a {message.GetType().Name} of {ballot} that its store lacks");
        }
    }

    private static bool AreEqual(IReadOnlyList<byte[]> left, IReadOnlyList<byte[]> right) =>
        left.Count == right.Count && left.Zip(right).All(static pair => pair.First.AsSpan().SequenceEqual(pair.Second));

    private bool HasAccepted(Slot first, Slot last, Ballot ballot)
    {
        for (var slot = Slot.Max(first, _snapshot.Next); slot <= last; slot = slot.Next)
        {
            // A decree that was learned as chosen has no ballot, and counts more than any vote.
            if (!_accepted.TryGetValue(slot, out var stored) || (!stored.IsNone && stored < ballot))
            {
                return false;
            }
        }
        return true;
    }

    private void Remember(IReadOnlyList<byte[]> records, bool replaces)
    {
        if (replaces)
        {
            _completed = [];
            _accepted.Clear();
            _promised = Ballot.None;
            _snapshot = Slot.Zero;
        }
        _completed.AddRange(records);
        foreach (var record in records.Select(static frame => PaxosCodec.Decode(frame)))
        {
            switch (record)
            {
                case SnapshotPiece piece:
                    _snapshot = piece.Id.Slot;
                    break;
                case Register.RegisterState state:
                    _promised = state.Promised;
                    _accepted[Slot.Zero] = state.AcceptedBallot;
                    break;
                case StateRecord state:
                    _promised = Ballot.Max(_promised, state.Ballot);
                    if (state.Kind is StateRecordKind.Accepted or StateRecordKind.Learned)
                    {
                        _accepted[state.Slot] = state.Ballot;
                    }
                    break;
            }
        }
    }
}
