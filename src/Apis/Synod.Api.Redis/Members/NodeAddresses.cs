using System.Globalization;
using System.Net;
using Synod.Api.Redis.Sessions;
using Synod.Node.Stores.Registers.Relay;

namespace Synod.Api.Redis.Members;

/// <summary>A member as a client reaches it.</summary>
internal readonly record struct NodeAddress(uint Number, string Host, int Port, bool IsSelf, bool IsServing)
{
    /// <summary>When it has started by its own clock. A member that does not tell counts as the youngest.</summary>
    public long StartedAt { get; init; }

    /// <summary>Whether the other members can give this address to the client too.</summary>
    public bool IsShared { get; init; }

    public string Id => IdOf(Number);

    /// <summary>The name of a member in the 40 digits that clients expect.</summary>
    public static string IdOf(uint number) => number.ToString("x40", CultureInfo.InvariantCulture);
}

/// <summary>Finds the addresses of the members for one client. Each member's note has its start and its URLs.</summary>
/// <param name="members">The members.</param>
/// <param name="isAdvertised">
/// Whether the operator has given this node's URLs, so that they replace its sockets'.
/// </param>
internal sealed class NodeAddresses(MemberMessages members, bool isAdvertised)
{
    /// <summary>It precedes the Unix milliseconds of the start.</summary>
    private const string StartMark = "started=";

    /// <summary>The note of a node. A wildcard address becomes the host under which the node is known.</summary>
    public static string NoteOf(IEnumerable<string> urls, string? ownHost, DateTimeOffset start)
    {
        var known =
            from url in Parse(urls)
            let isWildcard = url.Host is "0.0.0.0" or "[::]"
            where !isWildcard || ownHost is not null
            select new UriBuilder(url.Scheme, isWildcard ? ownHost : url.Host, url.Port).Uri.ToString();
        return string.Join(
            ',', known.Prepend(StartMark + start.ToUnixTimeMilliseconds().ToString(CultureInfo.InvariantCulture)));
    }

    /// <summary>The members that answer and have an address for this client, by their numbers.</summary>
    /// <param name="session">The client.</param>
    /// <param name="view">The members; by default the present ones.</param>
    public List<NodeAddress> For(ClientSession session, RelayView? view = null)
    {
        view ??= members.View;
        return [.. view.Members.Select(member => AddressOf(member, member.Id == view.Self, session))
            .OfType<NodeAddress>()];
    }

    /// <summary>
    /// The master of Sentinel: the serving member that has started first. All members compare the same notes, so they
    /// agree, and a member that restarts does not take the role back. If no other member has an address for the client,
    /// this node is the master, under the address that the client has used.
    /// </summary>
    /// <param name="nodes">The result of <see cref="For"/>. It must not be empty.</param>
    /// <param name="session">The client.</param>
    /// <returns>A member that does not serve if there is no master.</returns>
    public NodeAddress MasterOf(List<NodeAddress> nodes, ClientSession session)
    {
        var shared = nodes.FindAll(static node => node is { IsServing: true, IsShared: true });
        if (shared.Exists(static node => !node.IsSelf))
        {
            return shared.MinBy(static node => (node.StartedAt, node.Number));
        }
        var own = nodes.MaxBy(static node => (node.IsSelf, node.IsServing));
        return own.IsSelf && !isAdvertised && session.Local is IPEndPoint local
            ? own with { Host = TextOf(local.Address), Port = local.Port } : own;
    }

    private static IEnumerable<Uri> Parse(IEnumerable<string> urls) => urls
        .Select(static text => Uri.TryCreate(text, UriKind.Absolute, out var url) ? url : null).OfType<Uri>()
        .Where(static url => url is { Scheme: "redis" or "rediss", Port: > 0 });

    private static string TextOf(IPAddress address) =>
        (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).ToString();

    private static long StartOf(string entry) => entry.StartsWith(StartMark, StringComparison.Ordinal)
        && long.TryParse(entry.AsSpan(StartMark.Length), CultureInfo.InvariantCulture, out var start)
        ? start : long.MaxValue;

    private NodeAddress? AddressOf(RelayMember member, bool isSelf, ClientSession session)
    {
        // A member with several addresses is named by one of the kind that this client uses.
        var isLocal = session.Local is not IPEndPoint local || IPAddress.IsLoopback(local.Address);
        var entries = member.Note.Split(',');
        var url = Parse(entries).Where(url => (url.Scheme == "rediss") == session.HasTls)
            .MinBy(url => url.IsLoopback != isLocal);
        if (url is null)
        {
            return isSelf && session.Local is IPEndPoint own
                ? new NodeAddress(member.Id.Number, TextOf(own.Address), own.Port, isSelf, member.IsServing) : null;
        }
        return new NodeAddress(member.Id.Number, url.IdnHost, url.Port, isSelf, member.IsServing)
        {
            StartedAt = StartOf(entries[0]),
            // A client elsewhere reaches a loopback address only through ports that the operator has forwarded.
            IsShared = isLocal || isAdvertised || !url.IsLoopback,
        };
    }
}
