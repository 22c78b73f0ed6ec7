using System.Buffers.Binary;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Members;
using Synod.Api.Redis.Protocol;
using Synod.Hosting.Limits;
using Synod.Node.Stores.Registers.Relay;

namespace Synod.Api.Redis.Channels;

internal enum SubscribeResult
{
    Done,
    NoMajority,
    NoRoom,
}

/// <summary>The subscribers of this node. It answers the messages of all members about channels.</summary>
internal sealed class Subscriptions
{
    /// <summary>Each message is compared with each pattern, so patterns are few and short.</summary>
    public const int PatternsMax = 10_000;

    public const int PatternBytesMax = 1024;

    /// <summary>A pattern that needs more steps for each byte of a channel is to blame, and not the channel.</summary>
    private const int OrdinaryStepsPerByteMax = 64;

    /// <summary>The memory of a subscription beside its name.</summary>
    private const int EntryBytes = 320;

    /// <summary>Subscriptions may keep this part of the memory for answers.</summary>
    private const int AnswersDivisor = 2;

    private readonly Lock _gate = new();
    private readonly Dictionary<Topic, HashSet<Subscriber>> _subscribers = [];
    private readonly Dictionary<Topic, byte[]> _patterns = [];
    private readonly MemberMessages _members;
    private readonly ByteBudget _answers;
    private long _bytes;

    public Subscriptions(MemberMessages members, ByteBudget answers)
    {
        (_members, _answers) = (members, answers);
        members.Handle(MemberMessage.Publish, Deliver);
        members.Handle(MemberMessage.CheckChannel, Check);
        members.Handle(MemberMessage.CountSubscribers, Count);
        members.Handle(MemberMessage.ListChannels, List);
        members.HasMissed += DropAll;
    }

    /// <summary>The answer to <see cref="MemberMessage.ListChannels"/> if the names do not fit.</summary>
    public static ReadOnlySpan<byte> TooManyNames => [0];

    /// <summary>The work of each pattern for one message.</summary>
    private long ShareSteps => WorkBudget.StepsMax / Math.Max(1, _patterns.Count);

    /// <summary>Adds up one place of answers that are lists of numbers. A member without the API sends none.</summary>
    public static long Sum(RelayResult result, int place) => result.Answers
        .Where(answer => answer.Length >= (place + 1) * sizeof(int))
        .Sum(answer => (long)BinaryPrimitives.ReadInt32LittleEndian(answer.Span[(place * sizeof(int))..]));

    public SubscribeResult Add(Subscriber subscriber, Topic topic)
    {
        if (subscriber.Topics.Contains(topic))
        {
            return SubscribeResult.Done;
        }
        lock (_gate)
        {
            // The check is inside the lock. Otherwise the subscriber could come just after all others were dropped.
            if (!topic.IsLocal && !_members.View.HasMajority)
            {
                return SubscribeResult.NoMajority;
            }
            var isNewPattern = topic.Kind == ChannelKind.Pattern && !_patterns.ContainsKey(topic);
            // The one subscription that a library needs to connect is never refused. Connections are limited.
            if ((_bytes + BytesOf(topic) > _answers.BytesMax / AnswersDivisor && !IsFirstHandshake(subscriber, topic))
                || (isNewPattern && _patterns.Count == PatternsMax))
            {
                return SubscribeResult.NoRoom;
            }
            _bytes += BytesOf(topic);
            _answers.Take(BytesOf(topic));
            subscriber.Set(topic, isSubscribed: true);
            if (isNewPattern)
            {
                _patterns[topic] = topic.Bytes;
            }
            if (!topic.IsHandshake)
            {
                (_subscribers.GetValueOrDefault(topic) ?? (_subscribers[topic] = [])).Add(subscriber);
            }
            return SubscribeResult.Done;
        }
    }

    public void Remove(Subscriber subscriber, Topic topic)
    {
        if (!subscriber.Topics.Contains(topic))
        {
            return;
        }
        lock (_gate)
        {
            _bytes -= BytesOf(topic);
            _answers.Return(BytesOf(topic));
            subscriber.Set(topic, isSubscribed: false);
            if (_subscribers.TryGetValue(topic, out var others) && others.Remove(subscriber) && others.Count == 0)
            {
                _subscribers.Remove(topic);
                _patterns.Remove(topic);
            }
        }
    }

    /// <summary>Ends all subscriptions of a connection, and discards its messages.</summary>
    public void RemoveAll(Subscriber subscriber)
    {
        subscriber.Topics.ToList().ForEach(topic => Remove(subscriber, topic));
        subscriber.Discard();
    }

    /// <summary>Sends messages of this node to its own subscribers.</summary>
    /// <param name="channel">The channel.</param>
    /// <param name="payloadsOf">Returns the messages for one subscription that matches the channel.</param>
    public void SendHere(ReadOnlyMemory<byte> channel, Func<Subscriber, Topic, IEnumerable<byte[]>> payloadsOf)
    {
        lock (_gate)
        {
            var patterns = PatternsOf(channel.Span);
            var deliveries =
                from topic in patterns.Prepend(Topic.Of(ChannelKind.Plain, channel.Span))
                from subscriber in _subscribers.GetValueOrDefault(topic) ?? []
                from payload in payloadsOf(subscriber, topic)
                select (subscriber, new Delivery(topic, new Publication(ChannelKind.Plain, channel, payload)));
            foreach (var (subscriber, delivery) in deliveries)
            {
                subscriber.TryAdd(delivery);
            }
        }
    }

    private static bool IsFirstHandshake(Subscriber subscriber, Topic topic) =>
        topic.IsHandshake && topic.Name.Length < EntryBytes && subscriber.Topics.Count == 0;

    private static int BytesOf(Topic topic) => EntryBytes + (2 * topic.Name.Length);

    private static byte[] Encode(IReadOnlyList<int> numbers)
    {
        var bytes = new byte[numbers.Count * sizeof(int)];
        for (var i = 0; i < numbers.Count; i++)
        {
            BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(i * sizeof(int)), numbers[i]);
        }
        return bytes;
    }

    /// <summary>The fields: kind, channel, message. The answer is the number of receivers.</summary>
    private ReadOnlyMemory<byte> Deliver(IReadOnlyList<ReadOnlyMemory<byte>> fields)
    {
        if (fields is not [{ Span: [var kind] }, var channel, var payload])
        {
            return default;
        }
        var (count, message, named) = (0, default(Publication), Topic.Of((ChannelKind)kind, channel.Span));
        if (named.IsOfSentinel)
        {
            return Encode([0]);
        }
        lock (_gate)
        {
            DeliverTo(named);
            if ((ChannelKind)kind == ChannelKind.Plain && _patterns.Count > 0)
            {
                PatternsOf(channel.Span).ForEach(DeliverTo);
            }
        }
        return Encode([count]);

        void DeliverTo(Topic topic)
        {
            foreach (var subscriber in _subscribers.GetValueOrDefault(topic) ?? [])
            {
                // The bytes are copied, because they would keep their whole packet in memory.
                message ??= new Publication((ChannelKind)kind, channel.ToArray(), payload.ToArray());
                count += subscriber.TryAdd(new Delivery(topic, message)) ? 1 : 0;
            }
        }
    }

    /// <summary>
    /// The patterns that match a channel. Each gets an equal share of the work for one message, so that no pattern
    /// takes that of others. The subscribers of a pattern that needs more are dropped, because it may match.
    /// </summary>
    private List<Topic> PatternsOf(ReadOnlySpan<byte> channel)
    {
        var matching = new List<Topic>();
        foreach (var (topic, pattern) in _patterns)
        {
            var steps = ShareSteps;
            if (GlobPattern.Matches(pattern, channel, ref steps))
            {
                matching.Add(topic);
            }
            else if (steps < 0)
            {
                foreach (var subscriber in _subscribers.GetValueOrDefault(topic) ?? [])
                {
                    subscriber.Drop("its pattern takes too long to compare with a channel");
                }
            }
        }
        return matching;
    }

    /// <summary>The field is a channel. The answer is 1 if its length could make an ordinary pattern fail.</summary>
    private ReadOnlyMemory<byte> Check(IReadOnlyList<ReadOnlyMemory<byte>> fields)
    {
        lock (_gate)
        {
            return fields is [var channel] && ShareSteps < (long)OrdinaryStepsPerByteMax * channel.Length
                && _patterns.Values.Any(pattern => ExceedsShare(pattern, channel.Span)) ? Encode([1]) : default;
        }

        bool ExceedsShare(byte[] pattern, ReadOnlySpan<byte> channel)
        {
            var steps = ShareSteps;
            return !GlobPattern.Matches(pattern, channel, ref steps) && steps < 0;
        }
    }

    /// <summary>The fields: kind, channels. The answer has a number for each channel.</summary>
    private ReadOnlyMemory<byte> Count(IReadOnlyList<ReadOnlyMemory<byte>> fields)
    {
        lock (_gate)
        {
            return fields is not [{ Span: [var kind] }, ..] ? default : Encode([.. fields.Skip(1).Select(
                name => _subscribers.GetValueOrDefault(Topic.Of((ChannelKind)kind, name.Span))?.Count ?? 0)]);
        }
    }

    /// <summary>The fields: kind, pattern. The answer has a field for each name.</summary>
    private ReadOnlyMemory<byte> List(IReadOnlyList<ReadOnlyMemory<byte>> fields)
    {
        if (fields is not [{ Span: [var kind] }, var pattern])
        {
            return default;
        }
        lock (_gate)
        {
            long steps = WorkBudget.StepsMax;
            var names = MemberMessages.Join([.. _subscribers.Keys.Where(topic => topic.Kind == (ChannelKind)kind)
                .Select(static topic => topic.Bytes).Where(name =>
                    GlobPattern.Matches(pattern.Span, name, ref steps))]);
            return steps >= 0 && names.Length <= RelayLimits.MessageBytesMax ? names : TooManyNames.ToArray();
        }
    }

    private void DropAll()
    {
        lock (_gate)
        {
            foreach (var subscriber in _subscribers.Where(static e => !e.Key.IsLocal).SelectMany(static e => e.Value))
            {
                subscriber.Drop("this node has lost contact with other members, and may have missed a message");
            }
        }
    }
}
