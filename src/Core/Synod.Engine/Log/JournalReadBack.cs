using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Paxos.Multi;
using Synod.Storage.Journals;

namespace Synod.Engine.Log;

/// <summary>Reads old decrees from the journal for peers that are behind, one range at a time.</summary>
internal sealed class JournalReadBack(uint group, Replica replica, ReplicaOutput output, JournalMailboxes journal)
{
    /// <summary>The most bytes of one answer. Its last decree may exceed it.</summary>
    public const int ReadBytesMax = 4 << 20;

    private const int ReadsWaitingMax = 64;

    private readonly record struct WaitingRead(JournalRead Read, ulong After);

    private readonly Queue<WaitingRead> _reads = new();
    private NodeId _readingFor;
    private ulong _readId;

    /// <summary>Peers that need decrees which only a snapshot has.</summary>
    public List<NodeId> SnapshotsWanted { get; } = [];

    /// <summary>The last damage found, or null.</summary>
    public string? Damaged { get; private set; }

    /// <summary>Takes the requests of the turn that ends, and begins the next read if none is in progress.</summary>
    /// <param name="trimmedUpTo">The journal is trimmed up to this slot.</param>
    /// <param name="persistedUpTo">Every record up to this number is durable.</param>
    public void Turn(Slot trimmedUpTo, ulong persistedUpTo)
    {
        foreach (var read in output.JournalReads)
        {
            if (read.First <= Slot.Max(trimmedUpTo, replica.SnapshotFloor))
            {
                SnapshotsWanted.Add(read.To);
            }
            else
            {
                Add(new WaitingRead(read, output.LastRecord));
            }
        }
        // The last record of a slot that has just left memory may not be durable yet. Until it is, the journal returns
        // an older accepted decree for the slot, which may never have been chosen.
        if (_readingFor == NodeId.None && _reads.TryPeek(out var next) && next.After <= persistedUpTo)
        {
            _reads.Dequeue();
            if (journal.Reads.TryPost(new JournalReadRequest(
                ++_readId, group, next.Read.First.Number, next.Read.Last.Number, ReadBytesMax)))
            {
                _readingFor = next.Read.To;
            }
        }
    }

    /// <summary>
    /// Keeps only the latest request of each peer. Another member may have answered the earlier request already.
    /// </summary>
    private void Add(in WaitingRead read)
    {
        var isNew = true;
        for (var left = _reads.Count; left > 0; left--)
        {
            var waiting = _reads.Dequeue();
            var isOfPeer = waiting.Read.To == read.Read.To;
            isNew &= !isOfPeer;
            // A repeated request waits for the same record as the first one, and not for a later one.
            _reads.Enqueue(isOfPeer && waiting.Read != read.Read ? read : waiting);
        }
        if (isNew && _reads.Count < ReadsWaitingMax)
        {
            _reads.Enqueue(read);
        }
    }

    /// <summary>
    /// Sends the records to the peer that requested them. For slots that have left memory, the latest record contains
    /// the chosen decree.
    /// </summary>
    public void Send(JournalReadResult result)
    {
        if (result.Id != _readId || _readingFor == NodeId.None)
        {
            return;
        }
        for (var i = 0; i < result.Records.Count; i++)
        {
            var read = result.Records[i];
            var known = RecordCodec.TryRead(read.Payload, out var record);
            Check.That(known && record.Slot.Number == read.Key && record.Slot <= replica.ChosenUpTo);
            if (record.Slot <= replica.SnapshotFloor)
            {
                continue; // A snapshot was installed during the read, so this decree may never have been chosen.
            }
            var ends = i == result.Records.Count - 1 || record.Decree.Kind == DecreeKind.Configuration;
            output.SendLearned(_readingFor, new Learn(record.Slot, record.Decree, ends));
            if (ends)
            {
                break;
            }
        }
        if (result.Damage is { } damage)
        {
            // Other members have the chosen values, but the operator must know of the damage.
            Damaged = damage;
        }
        _readingFor = NodeId.None;
    }
}
