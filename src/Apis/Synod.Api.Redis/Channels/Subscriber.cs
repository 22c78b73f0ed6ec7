using System.Text;
using Synod.Api.Redis.Protocol;
using Synod.Hosting.Limits;

namespace Synod.Api.Redis.Channels;

/// <summary>A subscription. Each character of the name is one byte.</summary>
internal readonly record struct Topic(ChannelKind Kind, string Name)
{
    /// <summary>
    /// StackExchange.Redis subscribes to such a channel when it connects, to hear of a new master. There never is one,
    /// so this subscription is only counted. It needs no rights and no majority, and causes no disconnect.
    /// </summary>
    public bool IsHandshake => Kind == ChannelKind.Plain && Name.StartsWith("__Booksleeve_", StringComparison.Ordinal);

    public bool IsOfSentinel => Kind == ChannelKind.Plain && SentinelChannels.All.Contains(Name);

    /// <summary>Whether it gets no messages of clients, so that it needs no rights and cannot miss any.</summary>
    public bool IsLocal => IsHandshake || IsOfSentinel;

    public byte[] Bytes => Encoding.Latin1.GetBytes(Name);

    public static Topic Of(ChannelKind kind, ReadOnlySpan<byte> name) => new(kind, Encoding.Latin1.GetString(name));
}

/// <summary>A message for one subscription.</summary>
internal readonly record struct Delivery(Topic Topic, Publication Message)
{
    /// <summary>The memory that it takes, with the overhead of its objects.</summary>
    public int Bytes => 128 + Message.Channel.Length + Message.Payload.Length;

    public void WriteTo(ReplyWriter reply)
    {
        if (Topic.Kind == ChannelKind.Pattern)
        {
            reply.Push(4);
            reply.Bulk("pmessage"u8);
            reply.Bulk(Topic.Bytes);
        }
        else
        {
            reply.Push(3);
            reply.Bulk(Topic.Kind == ChannelKind.Shard ? "smessage"u8 : "message"u8);
        }
        reply.Bulk(Message.Channel.Span);
        reply.Bulk(Message.Payload.Span);
    }
}

/// <summary>The subscriptions of one connection, and the messages that wait for it.</summary>
/// <param name="answers">The memory for the answers of all clients.</param>
/// <param name="disconnect">Gets the reason, on the thread pool.</param>
internal sealed class Subscriber(ByteBudget answers, Action<string> disconnect)
{
    /// <summary>The most bytes of waiting messages, as in Redis.</summary>
    private const int BytesMax = 32 << 20;

    /// <summary>While memory is short, only so many bytes may wait when a further message comes.</summary>
    private const int ScarceBytesMax = 64 << 10;

    private readonly Lock _gate = new();
    private readonly Queue<Delivery> _waiting = new();
    private readonly int[] _counts = new int[3];
    private TaskCompletionSource? _arrived;
    private long _bytes;
    private bool _isDropped;

    /// <summary>Only the connection uses this set.</summary>
    public HashSet<Topic> Topics { get; } = [];

    /// <summary>The number of subscriptions that get messages.</summary>
    public int Listening { get; private set; }

    public int WaitingCount
    {
        get
        {
            lock (_gate)
            {
                return _waiting.Count;
            }
        }
    }

    public int CountOf(ChannelKind kind) => _counts[(int)kind];

    /// <summary>Adds a subscription that it lacks, or removes one that it has.</summary>
    public void Set(Topic topic, bool isSubscribed)
    {
        _ = isSubscribed ? Topics.Add(topic) : Topics.Remove(topic);
        _counts[(int)topic.Kind] += isSubscribed ? 1 : -1;
        Listening += topic.IsHandshake ? 0 : isSubscribed ? 1 : -1;
    }

    /// <summary>Queues a message, or disconnects the client. Returns whether it was queued.</summary>
    public bool TryAdd(Delivery delivery)
    {
        lock (_gate)
        {
            if (_bytes + delivery.Bytes > BytesMax || (_bytes > ScarceBytesMax && answers.IsShort))
            {
                Drop("it does not read its messages fast enough");
            }
            if (_isDropped)
            {
                return false;
            }
            _waiting.Enqueue(delivery);
            _bytes += delivery.Bytes;
            answers.Take(delivery.Bytes);
            _arrived?.SetResult();
            _arrived = null;
            return true;
        }
    }

    public bool TryTake(out Delivery delivery)
    {
        lock (_gate)
        {
            if (!_waiting.TryDequeue(out delivery))
            {
                return false;
            }
            _bytes -= delivery.Bytes;
            answers.Return(delivery.Bytes);
            return true;
        }
    }

    public Task WhenWaiting()
    {
        lock (_gate)
        {
            return _waiting.Count > 0
                ? Task.CompletedTask : (_arrived ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }

    /// <summary>Disconnects the client. It gets no further message, because it could not see the gap.</summary>
    public void Drop(string reason)
    {
        lock (_gate)
        {
            if (!_isDropped)
            {
                _isDropped = true;
                Discard();
                ThreadPool.QueueUserWorkItem(disconnect, reason, preferLocal: false);
            }
        }
    }

    public void Discard()
    {
        lock (_gate)
        {
            _waiting.Clear();
            answers.Return(_bytes);
            _bytes = 0;
        }
    }
}
