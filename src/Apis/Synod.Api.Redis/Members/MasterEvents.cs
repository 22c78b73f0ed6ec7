using System.Globalization;
using System.Text;
using Synod.Api.Redis.Channels;
using Synod.Api.Redis.Sessions;
using Synod.Node.Stores.Registers.Relay;

namespace Synod.Api.Redis.Members;

/// <summary>
/// Tells this node's subscribers of a new master. Jedis moves only on <c>+switch-master</c>. node-redis does not hear
/// that, and asks once after <c>+sdown</c>, so both events wait until the new master is named.
/// </summary>
internal sealed class MasterEvents(
    NodeAddresses addresses, MasterNames names, Subscriptions subscriptions,
    IEnumerable<KeyValuePair<long, ClientSession>> sessions)
{
    /// <summary>Call it after the members have changed.</summary>
    public void Announce(RelayView before)
    {
        var asked = names.Asked;
        var sessionOf = sessions.DistinctBy(static pair => pair.Key)
            .ToDictionary(static pair => pair.Value.Subscriber, static pair => pair.Value);
        Send(SentinelChannels.Down, static (name, old, _) => $"master {name} {old}");
        Send(SentinelChannels.SwitchMaster, static (name, old, next) => $"{name} {old} {next}");

        void Send(ReadOnlyMemory<byte> channel, Func<string, string, string, string> textOf) =>
            subscriptions.SendHere(channel, (subscriber, topic) =>
                sessionOf.TryGetValue(subscriber, out var session) && SwitchOf(session, before) is var (old, next)
                // A pattern can belong to an application. It gets no event unless some client uses Sentinel.
                ? (topic.Kind == ChannelKind.Pattern ? asked : asked.Union([MasterNames.Listed]))
                    .Select(name => Encoding.Latin1.GetBytes(textOf(name, old, next)))
                : []);
    }

    private static string TextOf(NodeAddress node) =>
        string.Create(CultureInfo.InvariantCulture, $"{node.Host} {node.Port}");

    /// <summary>
    /// The old and the new address, or null if the client need not move. Any member that stops serving counts as an old
    /// master, because a client stays on it if it has missed an event.
    /// </summary>
    private (string Old, string Next)? SwitchOf(ClientSession session, RelayView before)
    {
        var (earlier, nodes) = (addresses.For(session, before), addresses.For(session));
        if (nodes.Count == 0 || addresses.MasterOf(nodes, session) is not { IsServing: true } master)
        {
            return null;
        }
        var old = earlier.Count == 0 ? master with { IsServing = false } : addresses.MasterOf(earlier, session);
        if (old.IsServing && old.Number == master.Number)
        {
            old = earlier.Find(node => node.IsServing && !nodes.Exists(n => n.IsServing && n.Number == node.Number));
        }
        return old == default ? null : (TextOf(old), TextOf(master));
    }
}
