using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Connections;
using Synod.Api.Redis.Members;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Sessions;
using Synod.Hosting.Serving;
using Synod.Registers.Requests;

namespace Synod.Api.Redis.Channels;

/// <summary>Publish and subscribe.</summary>
internal sealed class ChannelCommands(
    MemberMessages members, Subscriptions subscriptions, Publisher publisher, ClientLog log)
{
    /// <summary>A channel has the permissions of the key with its name.</summary>
    public static CommandSpec[] All =>
    [
        Subscribing("subscribe", ChannelKind.Plain) with
        {
            UsesNoData = AreLocal,
            Rule = static (rights, arguments, _) => AreLocal(arguments) || CommandRights.MayReadEach(rights, arguments),
        },
        Subscribing("ssubscribe", ChannelKind.Shard) with
        {
            Rule = static (rights, arguments, _) => CommandRights.MayReadEach(rights, arguments),
        },
        Subscribing("psubscribe", ChannelKind.Pattern) with
        {
            Rule = static (rights, arguments, _) => CommandRights.MayListEach(rights, arguments),
        },
        Unsubscribing("unsubscribe", ChannelKind.Plain),
        Unsubscribing("sunsubscribe", ChannelKind.Shard),
        Unsubscribing("punsubscribe", ChannelKind.Pattern),
        Publishing("publish", ChannelKind.Plain),
        Publishing("spublish", ChannelKind.Shard),
        new("pubsub", -2, static (s, command, reply) => s.Handlers.Channels.InspectAsync(command, reply))
        {
            Rule = static (rights, arguments, _) => rights.MayReadAll
                || (arguments.Count > 2 && (CountsSubscribers(arguments)
                ? CommandRights.MayReadEach(rights, arguments, first: 2)
                : CommandRights.MayListEach(rights, arguments, first: 2))),
            Subject = static (rights, arguments) => arguments.Count > 2 && CountsSubscribers(arguments)
                ? CommandRights.Named("channel", arguments, CommandRights.UnreadableIn(rights, arguments, first: 2))
                : CommandRights.Named("pattern", arguments, CommandRights.UnlistableIn(rights, arguments, first: 2)),
        },
    ];

    /// <summary>In version 2 of the protocol, a subscriber could not tell other answers from messages.</summary>
    public static string? RefusalWhileSubscribed(Arguments arguments) =>
        CommandTable.Find(arguments[0]) is { IsForSubscribers: true } ? null
        : $"ERR Can't execute '{arguments.Name}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are "
            + "allowed in this context";

    private static CommandSpec Subscribing(string name, ChannelKind kind) =>
        new(name, -2, (s, command, reply) => s.Handlers.Channels.SubscribeAsync(kind, s, command, reply))
        {
            IsForSubscribers = true,
            Subject = (rights, arguments) => kind == ChannelKind.Pattern
                ? CommandRights.Named("pattern", arguments, CommandRights.UnlistableIn(rights, arguments))
                : CommandRights.Named("channel", arguments, CommandRights.UnreadableIn(rights, arguments)),
        };

    private static bool CountsSubscribers(Arguments arguments) =>
        arguments.Is(1, "NUMSUB"u8) || arguments.Is(1, "SHARDNUMSUB"u8);

    private static CommandSpec Unsubscribing(string name, ChannelKind kind) =>
        new CommandSpec(name, -1, (s, command, reply) => s.Handlers.Channels.UnsubscribeAsync(kind, s, command, reply))
        {
            IsForSubscribers = true,
        }.WithoutData();

    private static CommandSpec Publishing(string name, ChannelKind kind) =>
        new(name, 3, (s, command, reply) => s.Handlers.Channels.PublishAsync(kind, command, reply))
        {
            Publishes = kind,
            IsRead = true,
            InMulti = InMulti.Queued,
            Rule = static (rights, arguments, _) => arguments.Count < 2 || rights.MayWrite(arguments[1]),
            Subject = static (_, arguments) => CommandRights.Named("channel", arguments, 1),
            Function = (register, arguments, reply) =>
                register.Publish(new Publication(kind, arguments[1].ToArray(), arguments[2].ToArray()), reply),
        };

    private static bool AreLocal(Arguments arguments)
    {
        var areLocal = arguments.Count > 1;
        for (var index = 1; areLocal && index < arguments.Count; index++)
        {
            areLocal = Topic.Of(ChannelKind.Plain, arguments[index]).IsLocal;
        }
        return areLocal;
    }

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
            reply.Error(KnownErrors.LongChannel);
            return;
        }
        if (topics.Exists(static topic => topic.Name.StartsWith("__key", StringComparison.Ordinal)))
        {
            log.Warn(session.Remote, "subscribes to keyspace notifications, which Synod does not send. Let it poll, "
                + "or use a watch of etcd's API");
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
                    session.Subscriber.Drop("this node reaches no majority of members");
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

    private async ValueTask PublishAsync(ChannelKind kind, Command command, ReplyWriter reply)
    {
        var message = new Publication(kind, command.Memory(1), command.Memory(2));
        if (message.IsTooLong || !await publisher.WaitForMajorityAsync(isTimeShared: true).ConfigureAwait(false))
        {
            reply.Error(message.IsTooLong ? KnownErrors.LongMessage : KnownErrors.NoMajorityForMessages);
            return;
        }
        if (!await publisher.CanCompareAsync(message).ConfigureAwait(false))
        {
            reply.Error($"ERR the command was not executed, because {Publisher.SlowChannel}");
            return;
        }
        Publisher.WriteCount(await publisher.SendAsync(message).ConfigureAwait(false), reply);
    }

    private ValueTask InspectAsync(Command command, ReplyWriter reply)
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
            reply.Error(KnownErrors.ManyAskedChannels);
            return;
        }
        var result = await members.SendAsync(MemberMessage.CountSubscribers, [(byte[])[(byte)kind], .. channels])
            .ConfigureAwait(false);
        if (!result.HasMajority)
        {
            reply.Error(result.WasSent
                ? KnownErrors.NoMajorityForMessages
                : FailureText.OfChange(RegisterFailure.TooManyRequests));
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
            reply.Error(result.HasMajority ? KnownErrors.ManyMatchingChannels : KnownErrors.NoMajorityForMessages);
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
