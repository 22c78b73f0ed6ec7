using System.Text;
using Synod.ZooKeeper;
using Synod.ZooKeeper.Clients;
using Synod.ZooKeeper.Protocol;
using Synod.ZooKeeper.Tree;
using static Synod.Api.ZooKeeper.Monitoring.FourLetterWords;

namespace Synod.Api.ZooKeeper.Monitoring;

/// <summary>The lines of <c>dump</c>, <c>wchs</c>, <c>wchc</c> and <c>wchp</c>. The apply actor reads them.</summary>
/// <param name="service">The tree.</param>
/// <param name="caller">The identities of the connection that asks; null if no ACL counts.</param>
internal sealed class SessionLines(TreeService service, ClientIdentities? caller)
{
    /// <summary>Each level of a path costs a search. The names below this level are hidden.</summary>
    private const int LevelsMax = 64;

    public IEnumerable<string> WatchSummary()
    {
        var (clients, paths) = (service.Watches.DataWatchesByClient, service.Watches.DataWatchesByPath);
        yield return Invariant($"{clients.Count()} connections watching {paths.Count()} paths");
        yield return Invariant($"Total watches:{clients.Sum(static each => each.Paths.Count())}");
    }

    public IEnumerable<string> WatchesBySession()
    {
        foreach (var (client, paths) in service.Watches.DataWatchesByClient)
        {
            yield return IdOf(client.Session!.Id);
            foreach (var path in paths)
            {
                yield return $"\t{TextOf(path)}";
            }
        }
        yield return "";
    }

    public IEnumerable<string> WatchesByPath()
    {
        foreach (var (path, clients) in service.Watches.DataWatchesByPath)
        {
            yield return TextOf(path);
            foreach (var client in clients)
            {
                yield return $"\t{IdOf(client.Session!.Id)}";
            }
        }
        yield return "";
    }

    public IEnumerable<string> Dump()
    {
        yield return "SessionTracker dump:";
        foreach (var line in service.Node.Status.Leader == service.Node.Status.Self ? Deadlines() : Timeouts())
        {
            yield return line;
        }
        yield return "ephemeral nodes dump:";
        var owners = service.State.Nodes.AllEphemerals.DistinctBy(static each => each.Session).ToList();
        yield return Invariant($"Sessions with Ephemerals ({owners.Count}):");
        foreach (var (session, _) in owners)
        {
            yield return $"{IdOf(session)}:";
            foreach (var path in service.State.Nodes.EphemeralsOf(session))
            {
                yield return $"\t{TextOf(path)}";
            }
        }
        yield return "Connections dump:"; // Connections have no deadlines of their own, as in ZooKeeper with Netty.
    }

    private static string IdOf(long session) => Invariant($"0x{session:x}");

    private IEnumerable<string> Deadlines()
    {
        var now = DateTimeOffset.FromUnixTimeMilliseconds(service.Options.Clock.Now.UnixMilliseconds);
        var sets = service.State.Sessions.All.ToLookup(
            session => (now + service.TimeLeftOf(session)).ToUnixTimeSeconds());
        yield return Invariant($"Session Sets ({sets.Count})/({service.State.Sessions.Count}):");
        foreach (var set in sets.OrderBy(static set => set.Key))
        {
            var time = DateTimeOffset.FromUnixTimeSeconds(set.Key);
            yield return Invariant($"{set.Count()} expire at {time:ddd MMM dd HH:mm:ss} UTC {time:yyyy}:");
            foreach (var session in set)
            {
                yield return $"\t{IdOf(session.Id)}";
            }
        }
    }

    private IEnumerable<string> Timeouts() => service.State.Sessions.All
        .Select(static session => Invariant($"{IdOf(session.Id)}\t{session.Timeout}ms"))
        .Prepend(Invariant($"Global Sessions({service.State.Sessions.Count}):"));

    /// <summary>
    /// A star replaces the names that an ACL hides from the caller. A watch can have any bytes as its path, so control
    /// characters are replaced too; otherwise a client could add lines.
    /// </summary>
    private string TextOf(byte[] path)
    {
        var shown = ShownBytesOf(path);
        var text = Encoding.UTF8.GetString(path, 0, shown) + (shown < path.Length ? "*" : "");
        return text.Any(char.IsControl) ? string.Concat(text.Select(static c => char.IsControl(c) ? '?' : c)) : text;
    }

    private int ShownBytesOf(ReadOnlySpan<byte> path)
    {
        for (var (level, name) = (0, 0); caller is not null && path[name..].IndexOf((byte)'/') is >= 0 and var slash;)
        {
            name += slash + 1;
            if (service.State.Nodes.Find(Paths.ParentOf(path[..name])) is not { } parent)
            {
                break;
            }
            if (++level > LevelsMax || !Acls.Allows(parent.Acl, Permissions.Read, new Identities(caller.List, false)))
            {
                return name;
            }
        }
        return path.Length;
    }
}
