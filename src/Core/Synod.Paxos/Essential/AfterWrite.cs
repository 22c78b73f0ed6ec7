namespace Synod.Paxos.Essential;

/// <summary>The durable state of a role. It only ever moves forward.</summary>
/// <typeparam name="TSelf">The implementing type.</typeparam>
public interface IRecord<TSelf>
    where TSelf : struct, IRecord<TSelf>
{
    /// <summary>
    /// Whether this state on disk is enough for every message that depends on <paramref name="other"/>.
    /// </summary>
    bool Covers(in TSelf other);
}

/// <summary>
/// A message together with the record that must be durable before it is sent. The message is only released for a
/// durable state that covers the record. So the message cannot leave before the write, and cannot contain a newer state
/// than was written ("an acceptor records its intended response in stable storage before actually sending the
/// response", Lamport 2001, §2.5).
/// </summary>
/// <remarks>
/// The host writes <see cref="Record"/> unless its disk already covers it, as after a repeated request. After a crash
/// the host drops the messages that still wait: no other node has seen them, so none relies on them.
/// </remarks>
/// <typeparam name="TRecord">The type of the record.</typeparam>
/// <typeparam name="TMessage">The type of the message.</typeparam>
/// <param name="record">The state to write.</param>
/// <param name="message">The message that depends on that state.</param>
public readonly struct AfterWrite<TRecord, TMessage>(TRecord record, TMessage message)
    where TRecord : struct, IRecord<TRecord>
    where TMessage : struct
{
    private readonly TMessage _message = message;
    private readonly TRecord _record = record;

    /// <summary>The state to write before the message leaves.</summary>
    public TRecord Record => _record;

    /// <summary>Wraps this message for a larger protocol, and replaces its record by one that contains it.</summary>
    /// <param name="record">The record to write instead. It must contain <see cref="Record"/>.</param>
    /// <param name="wrap">Wraps the message. It is called before the write, so it must not send the message.</param>
    public AfterWrite<TOuter, TWrapped> Within<TOuter, TWrapped>(TOuter record, Func<TMessage, TWrapped> wrap)
        where TOuter : struct, IRecord<TOuter>
        where TWrapped : struct => new(record, wrap(_message));

    /// <summary>Whether both messages are equal. Their records may differ.</summary>
    public bool SaysTheSameAs(in AfterWrite<TRecord, TMessage> other) =>
        EqualityComparer<TMessage>.Default.Equals(_message, other._message);

    /// <summary>Returns the message if the state on disk covers its record.</summary>
    /// <param name="durable">The state that is known to be on disk.</param>
    /// <param name="message">The message to send.</param>
    public bool TryRelease(in TRecord durable, out TMessage message)
    {
        var released = durable.Covers(_record);
        message = released ? _message : default;
        return released;
    }
}
