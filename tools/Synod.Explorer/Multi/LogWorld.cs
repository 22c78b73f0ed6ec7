using Synod.Paxos;
using Synod.Paxos.Multi;

namespace Synod.Explorer.Multi;

/// <summary>
/// A world for the replicated log. It runs complete <see cref="Replica"/>s. The network reorders, duplicates and loses
/// messages, disk writes can complete late, and nodes crash.
/// </summary>
/// <remarks>
/// The clock never advances, so nothing depends on time. A campaign is an explicit action, and replicas send nothing
/// twice on their own, but messages can stay and arrive again. Heartbeats, refusals, catch-up and reads are always
/// lost. A real network can do that, so every explored state is possible, but behaviour that needs these messages is
/// not explored. Each input is a turn of its own. A crash and the restart are one step.
/// </remarks>
public sealed partial class LogWorld : IWorld
{
    private readonly LogWorldOptions _options;
    private readonly MessageTable _messages = new();
    private readonly ReplicaProcess[] _nodes;
    private readonly MessagePool _pool;
    private readonly MessageFaults _faults;

    // All durable acceptances so far: the slot, the ballot, the decree and the node.
    private readonly MessagePool _acceptances = new(keepsCopies: true);

    // For each slot, the decree that a replica learned first.
    private readonly byte[] _learned = new byte[LogDisk.SlotsMax + 1];
    private bool _learnedTwo;
    private int _crashes;


    /// <summary>Creates the world in its initial state.</summary>
    public LogWorld(LogWorldOptions options)
    {
        var voters = options.Configuration.Voters;
        Check.That(voters.Count <= 7);
        Check.That(options.Campaigns.Count <= voters.Count && options.Commands.Count <= voters.Count);
        Check.That(options.Campaigns.All(count => count is >= 0 and <= 9));
        Check.That(options.Commands.All(count => count is >= 0 and <= LogCodes.CommandsMax));
        Check.That(options.RecordsUnderWayMax is >= 1 and <= 100);
        _options = options;
        _pool = new MessagePool(options.MessagesStay);
        _faults = options.MessagesStay
            ? new MessageFaults(_pool, 0, 0)
            : new MessageFaults(_pool, options.LossesMax, options.DuplicationsMax);
        _nodes =
        [
            .. voters.Select(node => new ReplicaProcess(
                options.MakeReplica(node, options.Configuration, options.Replica), _messages)),
        ];
        Lanes = [.. voters.Select(node => node.ToString())];
        if (options.FirstLeads)
        {
            ElectFirst();
        }
        _initial = Bytes();
    }

    /// <summary>Makes the first voter the leader without any fault. The remaining messages are lost.</summary>
    private void ElectFirst()
    {
        Execute(new WorldAction(Campaign, 0, 0));
        for (var number = 0UL; number < (ulong)_messages.Count; number++)
        {
            var to = _options.Configuration.PlaceOf(_messages[number].To);
            Execute(new WorldAction(Deliver, to, number));
        }
        Check.That(_nodes[0].Replica.IsLeading && _nodes.All(node => node.Replica.ChosenUpTo == new Slot(1)));
        _pool.Clear();
        _nodes[0].ResetCounts();
    }

    private void Execute(WorldAction action)
    {
        Apply(action);
        while (_nodes[action.Process].RecordsUnderWay > 0)
        {
            Apply(new WorldAction(Sync, action.Process, 0));
        }
    }

    private readonly byte[] _initial;

    /// <inheritdoc/>
    public IReadOnlyList<string> Lanes { get; }

    /// <inheritdoc/>
    public void Reset(int initial)
    {
        Check.That(initial == 0);
        var reader = new StateReader(_initial);
        Read(ref reader);
    }

    /// <inheritdoc/>
    public void Write(StateWriter writer)
    {
        foreach (var node in _nodes)
        {
            node.Write(writer);
        }
        _pool.Write(writer);
        _acceptances.Write(writer);
        _learned.CopyTo(writer.Take(_learned.Length));
        writer.Write(_learnedTwo);
        writer.WriteByte((byte)_crashes);
        _faults.Write(writer);
    }

    /// <inheritdoc/>
    public void Read(ref StateReader reader)
    {
        foreach (var node in _nodes)
        {
            node.Read(ref reader);
        }
        _pool.Read(ref reader);
        _acceptances.Read(ref reader);
        reader.Take(_learned.Length).CopyTo(_learned);
        _learnedTwo = reader.ReadBool();
        _crashes = reader.ReadByte();
        _faults.Read(ref reader);
    }

    private byte[] Bytes()
    {
        var writer = new StateWriter();
        Write(writer);
        return writer.Written.ToArray();
    }

    /// <summary>
    /// Adds the acceptances and learned decrees of the last step to the history that properties check.
    /// </summary>
    private void UpdateHistory(int place)
    {
        var node = _nodes[place];
        foreach (var (record, _) in node.Written)
        {
            if (record.Kind == StateRecordKind.Accepted)
            {
                _acceptances.Send(LogCodes.Acceptance(record, place));
            }
        }
        foreach (var (slot, decree) in node.Learned)
        {
            var code = LogCodes.Of(decree);
            ref var first = ref _learned[slot.Number];
            _learnedTwo |= first != 0 && first != code;
            first = first == 0 ? code : first;
        }
        node.Written.Clear();
        node.Learned.Clear();
    }
}
