using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Connections;
using Synod.Api.Redis.Members;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Sessions;
using Synod.Registers.Requests;

namespace Synod.Api.Redis.Channels;

/// <summary>Publish and subscribe.</summary>
internal sealed class ChannelCommands(MemberMessages members, Subscriptions subscriptions, Publisher publisher)
{
    private static readonly (string Prefix, ChannelKind Kind)[] Kinds =
        [("", ChannelKind.Plain), ("p", ChannelKind.Pattern), ("s", ChannelKind.Shard)];

    public SessionCommand[] All =>
    [
        .. Kinds.Select(each => new SessionCommand(
            each.Prefix + "subscribe", -2, (session, command, reply) =>
                SubscribeAsync(each.Kind, session, command, reply))),
        .. Kinds.Select(each => new SessionCommand(
            each.Prefix + "unsubscribe", -1, (session, command, reply) =>
                UnsubscribeAsync(each.Kind, session, command, reply))),
        new("publish", 3, PublishAsync),
        new("spublish", 3, PublishAsync),
        new("pubsub", -2, InspectAsync),
    ];

    /// <summary>In version 2 of the protocol, a subscriber could not tell other answers from messages.</summary>
    public static string? RefusalWhileSubscribed(string name) =>
        name is "ping" or "quit" or "reset" || name.EndsWith("subscribe", StringComparison.Ordinal) ? null
        : $"ERR Can't execute '{name}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in "
            + "this context";

    private static List<Topic> TopicsOf(ChannelKind kind, Command command) =>
        [.. Enumerable.Range(1, command.Arguments.Count - 1).Select(index => Topic.Of(kind, command.Arguments[index]))];

    private static void Confirm(Command command, ChannelKind kind, Topic? topic, Subscriber subscriber,
        ReplyWriter reply)
    {
        reply.Push(3);
        reply.Bulk(command.Arguments.Name);
        if (topic is { } named)
        {
            reply.Bulk(named.Bytes);
        }
        else
        {
            reply.Null();
        }
        var shards = subscriber.CountOf(ChannelKind.Shard);
        reply.Integer(kind == ChannelKind.Shard ? shards : subscriber.Topics.Count - shards);
    }

    private async ValueTask SubscribeAsync(ChannelKind kind, ClientSession session, Command command, ReplyWriter reply)
    {
        var topics = TopicsOf(kind, command);
        var bytesMax = kind == ChannelKind.Pattern ? Subscriptions.PatternBytesMax : Publication.ChannelBytesMax;
        if (topics.Exists(topic => topic.Name.Length > bytesMax))
        {
            reply.Error("ERR a channel can have 16 KiB, and a pattern 1 KiB; the command was not executed");
            return;
        }
        if (!topics.TrueForAll(static topic => topic.IsLocal))
        {
            await publisher.WaitForMajorityAsync(isTimeShared: false).ConfigureAwait(false);
        }
        foreach (var topic in topics)
        {
            switch (subscriptions.Add(session.Subscriber, topic))
            {
                case SubscribeResult.NoMajority:
                    // Libraries subscribe again after a disconnect. After an error, they would stay deaf.
                    session.Subscriber.Drop("this node reaches no majority of members that are newer than 0.1.0");
                    session.IsClosing = true;
                    return;
                case SubscribeResult.NoRoom:
                    reply.Error("OOM this node has too many subscriptions; use fewer, or give it more memory");
                    return;
                default:
                    Confirm(command, kind, topic, session.Subscriber, reply);
                    break;
            }
        }
    }

    private async ValueTask UnsubscribeAsync(
        ChannelKind kind, ClientSession session, Command command, ReplyWriter reply)
    {
        var subscriber = session.Subscriber;
        var topics = command.Arguments.Count > 1
            ? TopicsOf(kind, command) : [.. subscriber.Topics.Where(topic => topic.Kind == kind)];
        foreach (var topic in topics)
        {
            subscriptions.Remove(subscriber, topic);
            await session.WriteMessagesAsync().ConfigureAwait(false); // None may follow the confirmation.
            Confirm(command, kind, topic, subscriber, reply);
        }
        if (topics.Count == 0)
        {
            Confirm(command, kind, null, subscriber, reply);
        }
    }

    private async ValueTask PublishAsync(ClientSession session, Command command, ReplyWriter reply)
    {
        var message =
            new Publication(Publication.KindOf(command.Arguments[0])!.Value, command.Memory(1), command.Memory(2));
        if (message.IsTooLong || !await publisher.WaitForMajorityAsync(isTimeShared: true).ConfigureAwait(false))
        {
            reply.Error(message.IsTooLong ? Publication.TooLong : Publisher.NoMajority);
            return;
        }
        Publisher.WriteCount(await publisher.SendAsync(message).ConfigureAwait(false), reply);
    }

    private ValueTask InspectAsync(ClientSession session, Command command, ReplyWriter reply)
    {
        var (name, count) = (command.Arguments.TextOf(1).ToUpperInvariant(), command.Arguments.Count);
        var kind = name.StartsWith("SHARD", StringComparison.Ordinal) ? ChannelKind.Shard : ChannelKind.Plain;
        switch (name, count)
        {
            case ("NUMSUB" or "SHARDNUMSUB", _):
                return CountAsync(kind, [.. Enumerable.Range(2, count - 2).Select(command.Memory)], reply);
            case ("CHANNELS" or "SHARDCHANNELS", <= 3) when count == 2
                || command.Memory(2).Length <= Subscriptions.PatternBytesMax:
                return ListAsync(kind, count == 3 ? command.Memory(2) : "*"u8.ToArray(), reply);
            case ("NUMPAT", 2):
                return ListAsync(ChannelKind.Pattern, "*"u8.ToArray(), reply);
            case ("NUMPAT", _):
                reply.Error(Errors.Arity("pubsub|numpat"));
                return default;
            default:
                reply.Error($"ERR unknown subcommand or wrong number of arguments for '{command.Arguments.TextOf(1)}'. "
                    + "Try PUBSUB HELP.");
                return default;
        }
    }

    private async ValueTask CountAsync(ChannelKind kind, List<ReadOnlyMemory<byte>> channels, ReplyWriter reply)
    {
        if (channels.Sum(static channel => sizeof(uint) + channel.Length) > Publication.PayloadBytesMax)
        {
            reply.Error("ERR the names have more than 1 MiB; ask for fewer channels");
            return;
        }
        var result = await members.SendAsync(MemberMessage.CountSubscribers, [(byte[])[(byte)kind], .. channels])
            .ConfigureAwait(false);
        if (!result.HasMajority)
        {
            reply.Error(result.WasSent ? Publisher.NoMajority : FailureText.OfChange(RegisterFailure.TooManyRequests));
            return;
        }
        reply.Array(2 * channels.Count);
        for (var i = 0; i < channels.Count; i++)
        {
            reply.Bulk(channels[i].Span);
            reply.Integer(Subscriptions.Sum(result, i));
        }
    }

    /// <summary>Writes the names of channels, or the number of patterns.</summary>
    private async ValueTask ListAsync(ChannelKind kind, ReadOnlyMemory<byte> pattern, ReplyWriter reply)
    {
        var result =
            await members.SendAsync(MemberMessage.ListChannels, (byte[])[(byte)kind], pattern).ConfigureAwait(false);
        if (!result.HasMajority
            || result.Answers.Any(static answer => answer.Span.SequenceEqual(Subscriptions.TooManyNames)))
        {
            reply.Error(result.HasMajority
                ? "ERR the names have more than 1 MiB; use a narrower pattern" : Publisher.NoMajority);
            return;
        }
        var names = result.Answers.SelectMany(MemberMessages.Split).Distinct(KeyComparer.Instance).ToList();
        if (kind == ChannelKind.Pattern)
        {
            reply.Integer(names.Count);
            return;
        }
        reply.Array(names.Count);
        names.ForEach(name => reply.Bulk(name.Span));
    }
}
