using Synod.Api.ZeroMq.Messages;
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
    private readonly MessageWriter _message = new();
    private long _last;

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
    public override bool HasRoom => _connection.Outbox.HasRoom();

    /// <inheritdoc/>
    public override bool IsWaitingForOthers => _connection.Outbox.WaitingBytes == 0;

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
            _revision = e.KeyValue.ModRevision;
            Begin(_last, _revision);
        }
        _message.Frame(e.IsDelete ? "delete"u8 : "put"u8);
        _message.Frame(e.KeyValue.Key);
        _message.Frame(e.IsDelete ? default : e.KeyValue.Value);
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
        Begin(_last, Math.Max(_last, revision));
        _last = Math.Max(_last, revision);
        _connection.Outbox.Post(_message.End());
    }

    /// <inheritdoc/>
    public override void End(WatchEnding ending, long compactedRevision)
    {
        EndMessage();
        _connection.Ended(this);
        if (ending == WatchEnding.Stopped)
        {
            _connection.Close();
            return;
        }
        EndLost(compactedRevision, ending switch
        {
            WatchEnding.Compacted => "the history since the client's revision is not kept any more"u8,
            WatchEnding.TooSlow => "the client was too slow"u8,
            _ => "the server has too many subscriptions"u8,
        });
    }

    /// <inheritdoc/>
    public override void Refused(Failure failure)
    {
        _connection.Ended(this);
        _connection.Refuse(_topic, Reasons.Of(failure).Text);
    }

    /// <summary>Ends the subscription, because the cluster has never reached the client's revision.</summary>
    public void EndUnknown() => EndLost(0, "the cluster does not know the client's revision; it may have lost its data"u8);

    private void EndLost(long compactedRevision, ReadOnlySpan<byte> why)
    {
        // A previous revision that the client cannot have: it takes a new snapshot.
        var lost = Math.Max(_last + 1, compactedRevision);
        Begin(lost, lost);
        _message.Frame("lost"u8);
        _message.Frame(default);
        _message.Frame(why);
        _connection.Outbox.Post(_message.End());
    }

    private void Begin(long previous, long revision)
    {
        _message.Clear();
        _message.Frame(_topic.Span);
        _message.Number(previous);
        _message.Number(revision);
    }

    private void EndMessage()
    {
        if (_revision != 0)
        {
            _connection.Outbox.Post(_message.End());
            _last = _revision;
            _revision = 0;
        }
    }
}
