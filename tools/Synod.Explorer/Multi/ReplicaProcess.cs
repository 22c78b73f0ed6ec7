using Synod.Paxos;
using Synod.Paxos.Multi;

namespace Synod.Explorer.Multi;

/// <summary>A replica and its environment: a disk, records in progress, and the messages that wait for them.</summary>
internal sealed class ReplicaProcess
{
    private readonly record struct Held(int After, ulong Message);

    private readonly ReplicaRole _role;
    private readonly ReplicaOutput _output = new();
    private readonly LogDisk[] _disks = [new(), new()]; // The records of configurations 1 and 2.
    private readonly List<(StateRecord Record, ulong Configuration)> _underWay = [];
    private readonly List<Held> _held = [];
    private readonly MessageTable _messages;
    private readonly byte[] _initial;
    private ulong _persistedUpTo;

    public ReplicaProcess(ReplicaRole role, MessageTable messages)
    {
        _role = role;
        _messages = messages;
        var writer = new StateWriter();
        role.Replica.Write(writer, ReplicaRole.Now);
        _initial = writer.Written.ToArray();
    }

    public Replica Replica => _role.Replica;

    public LogDisk Disk => _disks[0];

    public int RecordsUnderWay => _underWay.Count;

    public int Campaigns { get; private set; }

    public int Commands { get; private set; }

    /// <summary>The decrees that the replica has learned since the last step.</summary>
    public List<LearnedDecree> Learned { get; } = [];

    /// <summary>The records that have become durable since the last step.</summary>
    public List<(StateRecord Record, ulong Configuration)> Written { get; } = [];

    public void Campaign()
    {
        Campaigns++;
        _role.Campaign(_output);
    }

    public void Propose(Value command)
    {
        Commands++;
        Check.That(Replica.Propose(ReplicaRole.Now, command, _output) == Proposal.Taken);
    }

    public void Propose(Configuration next) => _role.Propose(next, _output);

    /// <summary>Asks another process for the next chosen decree, and takes the answer.</summary>
    public void FetchFrom(ReplicaProcess other)
    {
        var next = Replica.ChosenUpTo.Next;
        other.Replica.Step(ReplicaRole.Now, Replica.Sender, new CatchUp(next, next), other._output);
        foreach (var learn in other._output.Learns)
        {
            Replica.Step(ReplicaRole.Now, other.Replica.Sender, learn, _output);
        }
        other._output.Clear();
    }

    public void ResetCounts() => (Campaigns, Commands) = (0, 0);

    public void Receive(LogMessage message) => _role.Step(message, _output);

    /// <summary>Ends the turn of one input: starts its writes, and sends the messages that need not wait.</summary>
    public void EndTurn(MessagePool pool)
    {
        Replica.Finish(ReplicaRole.Now, 0, _output);
        var (_, incarnation, configuration) = Replica.Sender;
        foreach (var outgoing in _output.Outgoing)
        {
            if (LogMessage.Of(Replica.Self, outgoing, _output) is not { } message)
            {
                continue;
            }
            var after = (long)_role.WaitsFor(outgoing) - (long)_persistedUpTo;
            var number = _messages.NumberOf(
                message with { Incarnation = incarnation, ConfigurationNumber = configuration });
            if (after <= 0)
            {
                pool.Send(number);
            }
            else
            {
                Hold(new Held((int)after, number));
            }
        }
        foreach (var record in _output.Records)
        {
            _underWay.Add((record, configuration));
        }
        Learned.AddRange(_output.Decrees);
        _output.Clear();
        if (Replica.NextConfiguration is not null)
        {
            Replica.Reconfigure();
            EndTurn(pool);
        }
    }

    /// <summary>Completes all writes in progress, and sends the messages that waited for them.</summary>
    public void Sync(MessagePool pool)
    {
        Keep(_underWay.Count);
        Check.That(_persistedUpTo == _output.LastRecord);
        foreach (var held in _held)
        {
            pool.Send(held.Message);
        }
        _held.Clear();
        Replica.Persisted(ReplicaRole.Now, _persistedUpTo, _output);
        EndTurn(pool);
    }

    /// <summary>
    /// Loses the memory. The oldest <paramref name="recordsKept"/> records in progress still reach the disk.
    /// </summary>
    public void CrashAndRestart(int recordsKept, MessagePool pool)
    {
        Keep(recordsKept);
        _underWay.Clear();
        _held.Clear();
        // Record numbers never become lower. Recovery does not depend on the number at which a journal starts.
        var number = _output.LastRecord;
        var reader = new StateReader(_initial);
        Replica.Read(ref reader, ReplicaRole.Now, number);
        foreach (var record in Disk.Records())
        {
            _role.Recover(record, ++number, _output);
        }
        foreach (var record in _disks[1].Records())
        {
            if (Replica.Configuration.Number == 1)
            {
                Replica.Reconfigure(); // Its check fails unless the disk shows the end of configuration 1.
            }
            _role.Recover(record, ++number, _output);
        }
        _output.ContinueAfter(number);
        _persistedUpTo = number;
        EndTurn(pool);
    }

    public void Write(StateWriter writer)
    {
        Replica.Write(writer, ReplicaRole.Now);
        _disks[0].Write(writer);
        _disks[1].Write(writer);
        writer.WriteByte((byte)Campaigns);
        writer.WriteByte((byte)Commands);
        writer.WriteByte((byte)_underWay.Count);
        writer.WriteByte((byte)_held.Count);
        foreach (var (record, configuration) in _underWay)
        {
            writer.WriteByte((byte)record.Kind);
            writer.Write(record.Ballot);
            writer.Write(record.Slot);
            LogMessage.Write(writer, record.Decree);
            writer.WriteNumber(configuration);
        }
        foreach (var held in _held)
        {
            writer.WriteByte((byte)held.After);
            writer.WriteNumber(held.Message);
        }
    }

    public void Read(ref StateReader reader)
    {
        _output.Clear();
        _persistedUpTo = _output.LastRecord;
        Replica.Read(ref reader, ReplicaRole.Now, _persistedUpTo);
        _disks[0].Read(ref reader);
        _disks[1].Read(ref reader);
        Campaigns = reader.ReadByte();
        Commands = reader.ReadByte();
        var (underWay, held) = (reader.ReadByte(), reader.ReadByte());
        _underWay.Clear();
        _held.Clear();
        for (; underWay > 0; underWay--)
        {
            var kind = (StateRecordKind)reader.ReadByte();
            var record = new StateRecord(kind, reader.ReadBallot(), reader.ReadSlot(), LogDisk.ReadDecree(ref reader));
            _underWay.Add((record, reader.ReadNumber()));
        }
        for (; held > 0; held--)
        {
            _held.Add(new Held(reader.ReadByte(), reader.ReadNumber()));
        }
        _output.ContinueAfter(_persistedUpTo + (ulong)_underWay.Count);
        Learned.Clear();
        Written.Clear();
    }

    /// <summary>Adds a waiting message in order and without duplicates, so that equal sets have equal bytes.</summary>
    private void Hold(Held held)
    {
        var at = _held.Count;
        while (at > 0 && (_held[at - 1].After, _held[at - 1].Message).CompareTo((held.After, held.Message)) >= 0)
        {
            at--;
        }
        if (at == _held.Count || _held[at] != held)
        {
            _held.Insert(at, held);
        }
    }

    private void Keep(int records)
    {
        for (var i = 0; i < records; i++)
        {
            _disks[_underWay[i].Configuration - 1].Add(_underWay[i].Record);
            Written.Add(_underWay[i]);
        }
        _persistedUpTo += (ulong)records;
        _underWay.RemoveRange(0, records);
    }
}
