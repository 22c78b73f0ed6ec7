using Synod.Api.ZeroMq.Requests;
using Synod.Engine.Requests;
using Synod.KeyValue.Reads;
using Synod.KeyValue.Watches;
using Synod.Protocol.ZeroMq;

namespace Synod.Api.ZeroMq.Updates;

/// <summary>
/// One subscription. Each message has the topic, the previous revision, its own revision, and three frames for each
/// change: <c>put</c> or <c>delete</c>, key, and value. There was no other change between the two revisions, so a client
/// that has not reached the previous revision has missed something.
/// </summary>
internal sealed class Subscription : Watcher
{
    private readonly UpdateConnection _connection;
    private readonly ReadOnlyMemory<byte> _topic;
    private long _last;

    /// <summary>The message that is being written. Its bytes are reserved in the outbox.</summary>
    private MessageWriter? _message;

    /// <summary>The length of a message that had no room; 0 if the last event was taken.</summary>
    private long _wantedBytes;

    /// <summary>The revision of the message that is being written; 0 if there is none.</summary>
    private long _revision;

    /// <summary>Creates a subscription.</summary>
    /// <param name="connection">The connection of the client.</param>
    /// <param name="topic">The first frame of all messages: what the client has subscribed to.</param>
    /// <param name="prefix">The prefix of the keys.</param>
    /// <param name="afterRevision">The revision that the client has; 0 for the current one.</param>
    public Subscription(
        UpdateConnection connection, ReadOnlyMemory<byte> topic, ReadOnlyMemory<byte> prefix, long afterRevision)
        : base(
            connection, KeyCommands.RangeOf(prefix), afterRevision == 0 ? 0 : afterRevision + 1, wantsProgress: false)
    {
        _connection = connection;
        _topic = topic;
        _last = afterRevision;
    }

    /// <summary>Whether the client has unsubscribed. Only the apply actor uses it.</summary>
    public bool IsRemoved { get; set; }

    /// <inheritdoc/>
    public override bool HasRoom => _connection.Client.Outbox.CheckRoom(_wantedBytes);

    /// <inheritdoc/>
    public override bool HasDroppedRevision => _wantedBytes > 0;

    /// <inheritdoc/>
    public override bool IsWaitingForOthers => HasDroppedRevision || _connection.Client.Outbox.UnsentBytes == 0;

    private static ReadOnlySpan<byte> TooMany => "the server has too many subscriptions"u8;

    /// <inheritdoc/>
    public override void Created(long revision)
    {
        _last = _last == 0 ? revision : _last;
        Heartbeat(_last);
    }

    /// <inheritdoc/>
    public override void Take(in EventView e)
    {
        if (e.KeyValue.ModRevision != _revision)
        {
            EndMessage();
        }
        // The hub gives an event to all subscriptions before any of them sends it, so each copy must count at once.
        var reserved = _message?.Length ?? 0;
        var bytes = (long)(_message?.Length ?? _topic.Length) + e.KeyValue.Key.Length + e.KeyValue.ValueLength;
        _wantedBytes = _connection.Client.Outbox.CheckRoom(bytes, reserved) ? 0 : bytes;
        if (HasDroppedRevision)
        {
            ReleaseMessage(); // The hub repeats the whole revision from the history.
            return;
        }
        var value = e.IsDelete ? default : e.KeyValue.Value; // It can throw, so it precedes all changes of the message.
        if (_message is null)
        {
            _revision = e.KeyValue.ModRevision;
            _message = Begin(_connection.SpareWriter ?? new MessageWriter(), _last, _revision);
            _connection.SpareWriter = null;
        }
        _message.Frame(e.IsDelete ? "delete"u8 : "put"u8);
        _message.Frame(e.KeyValue.Key);
        _message.Frame(value);
        _connection.Client.Outbox.Reserve(_message.Length - reserved);
    }

    /// <inheritdoc/>
    public override void Send(long revision) => EndMessage();

    /// <inheritdoc/>
    public override void Progress(long revision)
    {
        // The connection requests progress for all of its subscriptions.
    }

    /// <summary>Tells the client that there was no change up to a revision.</summary>
    public void Heartbeat(long revision)
    {
        EndMessage();
        if (!HasRoom)
        {
            return; // The next one that the client can take has the same content.
        }
        var message = Begin(MessageWriter.Scratch(), _last, Math.Max(_last, revision));
        _last = Math.Max(_last, revision);
        _connection.Client.Send(message.End());
    }

    /// <inheritdoc/>
    public override void End(WatchEnding ending, long compactedRevision)
    {
        _connection.Ended(this);
        if (ending is WatchEnding.Stopped or WatchEnding.ValueLost)
        {
            ReleaseMessage(); // Its revision can be incomplete.
            _connection.Close();
            return;
        }
        EndMessage();
        EndLost(compactedRevision, ending switch
        {
            WatchEnding.Compacted => "the history since the client's revision is not kept any more"u8,
            WatchEnding.TooSlow => "the client was too slow"u8,
            _ => TooMany,
        });
    }

    /// <inheritdoc/>
    public override void Refused(Failure failure)
    {
        _connection.Ended(this);
        _connection.Deny(_topic, failure);
    }

    /// <summary>Ends the subscription, because the cluster has never reached the client's revision.</summary>
    public void EndUnknown() => EndLost(0, "the cluster does not know the client's revision; it may have lost its data"u8);

    /// <summary>Ends the subscription before it starts, because the server has no memory for it.</summary>
    public void EndTooMany() => EndLost(0, TooMany);

    private void EndLost(long compactedRevision, ReadOnlySpan<byte> why)
    {
        // A previous revision that the client cannot have: it takes a new snapshot.
        var lost = Math.Max(_last + 1, compactedRevision);
        var message = Begin(MessageWriter.Scratch(), lost, lost);
        message.Frame("lost"u8);
        message.Frame(default);
        message.Frame(why);
        _connection.Client.Push(message.End());
    }

    private MessageWriter Begin(MessageWriter message, long previous, long revision)
    {
        message.Frame(_topic.Span);
        message.Number(previous);
        message.Number(revision);
        return message;
    }

    private void EndMessage()
    {
        if (_message is not null)
        {
            _connection.Client.Send(_message.End());
            _last = _revision;
            ReleaseMessage();
        }
    }

    private void ReleaseMessage()
    {
        if (_message is not null)
        {
            _connection.Client.Outbox.Reserve(-_message.Length);
            _message.Clear();
            (_connection.SpareWriter, _message, _revision) = (_message, null, 0);
        }
    }
}
