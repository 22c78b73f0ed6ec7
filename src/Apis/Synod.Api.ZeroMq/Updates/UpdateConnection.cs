using System.Text;
using Synod.Api.ZeroMq.Messages;
using Synod.Api.ZeroMq.Requests;
using Synod.Engine.Requests;
using Synod.Hosting.Audit;
using Synod.Hosting.Limits;
using Synod.Hosting.Serving;
using Synod.KeyValue;
using Synod.KeyValue.Access;
using Synod.KeyValue.Requests;
using Synod.KeyValue.Watches;
using Synod.Protocol.ZeroMq;

namespace Synod.Api.ZeroMq.Updates;

/// <summary>
/// The connection of a SUB socket. Each subscription names a revision and a prefix, and gets all later changes of the
/// keys with this prefix.
/// </summary>
internal sealed class UpdateConnection : WatchStream
{
    /// <summary>The memory of a subscription without its topic.</summary>
    private const int SubscriptionOverheadBytes = 512;

    /// <summary>A topic is kept as bytes, as the end of its range, and as a string of twice the size.</summary>
    private const int TopicCopies = 4;

    private readonly KeyValueNode _node;
    private readonly ByteBudget _subscribed;
    private readonly ZeroMqApiOptions _options;
    private readonly TimeProvider _time;

    /// <summary>The subscriptions by topic. Each character is one byte.</summary>
    private readonly Dictionary<string, Subscription> _byTopic = [];

    /// <summary>The subscriptions in the watch hub. Only the apply actor uses the list.</summary>
    private readonly List<Subscription> _inHub = [];

    /// <summary>Whether the connection is closed, so that no subscription may begin.</summary>
    private volatile bool _isClosed;

    public UpdateConnection(
        MessageChannel client, KeyValueNode node, ZeroMqApiOptions options, ByteBudget subscribed, TimeProvider time)
    {
        _node = node;
        _subscribed = subscribed;
        _options = options;
        _time = time;
        Client = client;
        // The hub looks for room in each turn. Without this call the next turn could be late.
        client.Outbox.RoomAgain = () => HubCall.Wake(node);
    }

    /// <summary>The login of the handshake; null for an anonymous client.</summary>
    public ClientLogin? Login { get; init; }

    /// <summary>The number of subscriptions.</summary>
    public int Count => _byTopic.Count;

    public MessageChannel Client { get; }

    /// <summary>An empty writer that the subscriptions share. Only the apply actor uses it.</summary>
    public MessageWriter? SpareWriter { get; set; }

    /// <summary>Serves subscriptions until the client or the node closes the connection.</summary>
    public async Task RunAsync(MessageParser parser)
    {
        try
        {
            await Client.ReadAllAsync(parser, TakeAsync).ConfigureAwait(false);
        }
        finally
        {
            _isClosed = true;
            HubCall.Remove(_node, this, _time);
            _subscribed.Return(_byTopic.Keys.Sum(static topic => MemoryOf(topic.Length)));
        }
    }

    /// <summary>Sends heartbeats. All subscriptions have received all changes up to this revision.</summary>
    public override void Progress(long revision)
    {
        foreach (var subscription in _inHub)
        {
            subscription.Heartbeat(revision);
        }
    }

    /// <summary>Closes the connection, so that the client uses another server.</summary>
    public void Close() => Client.Channel.Close(null);

    /// <summary>Called by the apply actor when a subscription has ended.</summary>
    public void Ended(Subscription subscription) => _inHub.Remove(subscription);

    private static long MemoryOf(int topicBytes) => SubscriptionOverheadBytes + (TopicCopies * topicBytes);

    private ValueTask TakeAsync(Message message)
    {
        if (!ProtocolCommands.TryReadSubscription(message, out var topic, out var isEnd))
        {
            if (Client.Outbox.HasRoom())
            {
                Client.Send(ProtocolCommands.PongFor(message));
            }
        }
        else if (isEnd)
        {
            Remove(topic);
        }
        else
        {
            Add(topic);
        }
        return default;
    }

    private void Add(ReadOnlyMemory<byte> topic)
    {
        var key = Encoding.Latin1.GetString(topic.Span);
        if (_byTopic.ContainsKey(key))
        {
            return;
        }
        if (Topic.Read(topic) is not var (from, origin, prefix))
        {
            Refuse(topic, "a subscription is a revision, a space, and the prefix of the keys");
            return;
        }
        if (_byTopic.Count == _options.SubscriptionsPerConnectionMax)
        {
            Refuse(topic, "the connection has too many subscriptions");
            return;
        }
        var subscription = new Subscription(this, topic, prefix, from);
        if (origin != 0 && origin != Topic.OriginOf(_node))
        {
            subscription.EndUnknown(); // A new cluster can have passed the client's revision.
            return;
        }
        if (_subscribed.FreeBytes <= 0)
        {
            subscription.EndTooMany(); // The hub's limit ignores long topics and subscriptions that have ended.
            return;
        }
        _subscribed.Take(MemoryOf(topic.Length));
        _byTopic.Add(key, subscription);
        Start(subscription, from, isConfirmed: false);
    }

    /// <summary>
    /// Starts a subscription. If this server has not reached the client's revision, it asks the cluster first: without
    /// the answer, the client of a cluster that has lost its data would keep an old copy.
    /// </summary>
    private void Start(Subscription subscription, long from, bool isConfirmed) => _node.Submit(new HubCall((hub, store) =>
    {
        if (_isClosed || subscription.IsRemoved)
        {
            return; // It ended while the cluster was asked.
        }
        if (from <= store.CurrentRevision || isConfirmed)
        {
            _inHub.Add(subscription);
            hub.Add(subscription, store);
            return;
        }
        _node.Submit(new Confirmation(
            confirmed =>
            {
                if (from > confirmed.CurrentRevision)
                {
                    subscription.EndUnknown();
                }
                else
                {
                    Start(subscription, from, isConfirmed: true);
                }
            },
            Close));
    })
    {
        OnFailure = _ => Close(),
    });

    /// <summary>A read that has everything which the cluster has acknowledged.</summary>
    private sealed class Confirmation(Action<OrderedStore> read, Action fail) : ReadRequest(linearizable: true)
    {
        /// <summary>It reads no key. The hub checks the subscription.</summary>
        protected override bool IsAllowed(Rights rights, OrderedStore store) => true;

        public override void Run(OrderedStore store) => read(store);

        public override void Fail(Failure failure) => fail();
    }

    private void Remove(ReadOnlyMemory<byte> topic)
    {
        if (_byTopic.Remove(Encoding.Latin1.GetString(topic.Span), out var subscription))
        {
            // If the node is busy, the client gets some more messages, and its socket discards them.
            _node.Submit(new HubCall((hub, _) =>
            {
                subscription.IsRemoved = true;
                hub.Remove(subscription);
                _inHub.Remove(subscription);
                _subscribed.Return(MemoryOf(topic.Length));
            })
            {
                OnFailure = _ => _subscribed.Return(MemoryOf(topic.Length)),
            });
        }
    }

    /// <summary>
    /// Ends a subscription that the user may not have. A socket that has logged in before authentication was turned on
    /// is disconnected instead. It then logs in and subscribes again.
    /// </summary>
    public void Deny(ReadOnlyMemory<byte> topic, Failure failure)
    {
        if (Login is { HasEarlyPassword: true })
        {
            Close();
            return;
        }
        Login?.Audit.Record("subscribe", AuditObject.Of("topic", topic.Span), AuditClient.ResultOf(failure));
        Refuse(topic, Reasons.Of(failure).Text);
    }

    /// <summary>Tells the client why a subscription gets no messages.</summary>
    private void Refuse(ReadOnlyMemory<byte> topic, string text)
    {
        var writer = MessageWriter.Scratch();
        writer.Frame(topic.Span);
        writer.Frame("error"u8);
        writer.Frame(Encoding.ASCII.GetBytes(text));
        Client.Push(writer.End());
    }
}
