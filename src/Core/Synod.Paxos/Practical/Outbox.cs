using Synod.Paxos.Essential;

namespace Synod.Paxos.Practical;

/// <summary>
/// Holds messages until the records that they depend on are on disk. Every host needs this. One write is open at a
/// time; records that are added meanwhile share the next write.
/// </summary>
/// <example>
/// <code>
/// outbox.Add(reply);                          // whatever a step returned
/// if (outbox.TryBeginWrite(out var record))   // false: the disk has it, or a write is under way
///     disk.Write(record);
/// ...
/// outbox.Written();                           // the disk says that this write is done
/// while (outbox.TryTake(out var message))
///     network.Send(message);
/// </code>
/// </example>
/// <typeparam name="TRecord">The type of the record. Each newer record covers the older ones.</typeparam>
/// <typeparam name="TMessage">The type of the message.</typeparam>
/// <param name="durable">The record on disk at the start.</param>
/// <param name="waitingMax">
/// The most messages that may wait. A further message is dropped, as a network might do.
/// </param>
public sealed class Outbox<TRecord, TMessage>(TRecord durable, int waitingMax = 1024)
    where TRecord : struct, IRecord<TRecord>
    where TMessage : struct
{
    private readonly List<AfterWrite<TRecord, TMessage>> _waiting = [];

    /// <summary>The newest record that is known to be on disk.</summary>
    public TRecord Durable { get; private set; } = durable;

    /// <summary>The newest record that was added. It is written next.</summary>
    public TRecord Newest { get; private set; } = durable;

    /// <summary>The record of the open write.</summary>
    public TRecord? UnderWay { get; private set; }

    /// <summary>Whether a write is open.</summary>
    public bool IsWriting => UnderWay.HasValue;

    /// <summary>The waiting messages, oldest first.</summary>
    public IReadOnlyList<AfterWrite<TRecord, TMessage>> Waiting => _waiting;

    /// <summary>Adds a record without a message, as a passive member returns it.</summary>
    public void Add(in TRecord record)
    {
        // Each record is the complete state of one member, so of any two records one covers the other.
        Check.That(record.Covers(Newest) || Newest.Covers(record));
        Newest = record.Covers(Newest) ? record : Newest;
    }

    /// <summary>
    /// Adds a message that waits until its record is on disk. An equal message that already waits is not added again,
    /// so a repeated request gets one answer.
    /// </summary>
    public void Add(in AfterWrite<TRecord, TMessage> message)
    {
        Add(message.Record);
        foreach (var waiting in _waiting)
        {
            if (waiting.SaysTheSameAs(message))
            {
                return;
            }
        }
        if (_waiting.Count < waitingMax)
        {
            _waiting.Add(message);
        }
    }

    /// <summary>
    /// Returns the newest record if it must be written now; false if a write is open or the disk already covers it. The
    /// caller must write the record and then call <see cref="Written"/>. If the write fails, the process must stop.
    /// </summary>
    public bool TryBeginWrite(out TRecord record)
    {
        record = Newest;
        if (IsWriting || Durable.Covers(Newest))
        {
            return false;
        }
        UnderWay = Newest;
        return true;
    }

    /// <summary>
    /// The open write is complete. Only the record that <see cref="TryBeginWrite"/> returned is durable, not those
    /// added since.
    /// </summary>
    public void Written()
    {
        Check.That(UnderWay.HasValue);
        Durable = UnderWay.Value;
        UnderWay = null;
    }

    /// <summary>Removes and returns the oldest message whose record is on disk.</summary>
    public bool TryTake(out TMessage message)
    {
        for (var i = 0; i < _waiting.Count; i++)
        {
            if (_waiting[i].TryRelease(Durable, out message))
            {
                _waiting.RemoveAt(i);
                return true;
            }
        }
        message = default;
        return false;
    }

    /// <summary>Replaces the state, for state-space exploration.</summary>
    public void Restore(
        TRecord durable, TRecord newest, TRecord? underWay, IEnumerable<AfterWrite<TRecord, TMessage>> waiting)
    {
        (Durable, Newest, UnderWay) = (durable, newest, underWay);
        _waiting.Clear();
        _waiting.AddRange(waiting);
    }
}
