using System.Globalization;
using System.Text;
using Synod.ZooKeeper.Clients;
using Synod.ZooKeeper.Protocol;
using Synod.ZooKeeper.Tree;

namespace Synod.Api.ZooKeeper.Import;

/// <summary>Names the nodes that clients cannot write back with the default limit for requests.</summary>
internal static class LongNodes
{
    private const int NamedMax = 10;

    /// <summary>The lengths of path and data, and the mode of a creation.</summary>
    private const int FieldBytes = Request.HeaderBytes + (3 * sizeof(int));

    public static IEnumerable<string> NotesOn(IEnumerable<Znode> nodes)
    {
        var tooLong = nodes.Where(static node => RequestBytesOf(node) > Frames.BytesMax)
            .OrderByDescending(RequestBytesOf)
            .ToLookup(static node => RequestBytesOf(node) <= ZooKeeperOptions.RequestBytesMost);
        if (tooLong[true].FirstOrDefault() is { } longest)
        {
            yield return string.Create(
                CultureInfo.InvariantCulture,
                $"These nodes exceed the default limit for requests: {NamesOf([.. tooLong[true]])}. Start the members "
                + $"with --zookeeper-max-request-bytes {RequestBytesOf(longest)} or more, like jute.maxbuffer.");
        }
        if (tooLong.Contains(false))
        {
            yield return string.Create(
                CultureInfo.InvariantCulture,
                $"These nodes exceed the largest limit for requests, {ZooKeeperOptions.RequestBytesMost} bytes: "
                + $"{NamesOf([.. tooLong[false]])}. Clients cannot write such data, and can read at most "
                + $"{ReadRunner.ReplyBytesMax} bytes.");
        }
    }

    private static long RequestBytesOf(Znode node) =>
        (long)FieldBytes + node.Path.Length + (node.Data?.Length ?? 0) + node.Acl.Length;

    private static string NamesOf(Znode[] nodes) => string.Join(", ", nodes.Take(NamedMax).Select(
            static node => $"{Encoding.UTF8.GetString(node.Path)} ({node.Data?.Length ?? 0} bytes)"))
        + (nodes.Length > NamedMax ? $" and {nodes.Length - NamedMax} more" : "");
}
