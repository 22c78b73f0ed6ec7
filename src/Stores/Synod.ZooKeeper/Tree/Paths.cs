using System.Buffers;
using System.Text;

namespace Synod.ZooKeeper.Tree;

/// <summary>Paths as UTF-8.</summary>
internal static class Paths
{
    public const byte Separator = (byte)'/';

    public static ReadOnlySpan<byte> Root => "/"u8;

    public static ReadOnlySpan<byte> System => "/zookeeper"u8;

    public static ReadOnlySpan<byte> Config => "/zookeeper/config"u8;

    public static ReadOnlySpan<byte> Quota => "/zookeeper/quota"u8;

    public static bool IsRoot(ReadOnlySpan<byte> path) => path is [Separator];

    /// <summary>Whether the node always exists.</summary>
    public static bool IsBuiltIn(ReadOnlySpan<byte> path) =>
        IsRoot(path) || path.SequenceEqual(System) || path.SequenceEqual(Config) || path.SequenceEqual(Quota);

    public static bool IsBelowQuota(ReadOnlySpan<byte> path) => path.StartsWith("/zookeeper/quota/"u8);

    /// <summary>Whether a node is the root of a subtree, or lies below it.</summary>
    public static bool IsWithin(ReadOnlySpan<byte> path, ReadOnlySpan<byte> root) =>
        IsRoot(root) || (path.StartsWith(root) && path[root.Length..] is [] or [Separator, ..]);

    /// <summary>Whether ZooKeeper looks for the parent before it checks the rest of the path.</summary>
    public static bool HasParent(ReadOnlySpan<byte> path) => path.Contains(Separator) && !path.Contains((byte)0);

    public static ReadOnlySpan<byte> ParentOf(ReadOnlySpan<byte> path) =>
        path[..Math.Max(1, path.LastIndexOf(Separator))];

    public static ReadOnlySpan<byte> NameOf(ReadOnlySpan<byte> path) => path[(path.LastIndexOf(Separator) + 1)..];

    public static bool IsValid(ReadOnlySpan<byte> path)
    {
        if (path is not [Separator, .. var names])
        {
            return false;
        }
        foreach (var name in names.Split(Separator))
        {
            if (names[name] is [] or [(byte)'.'] or [(byte)'.', (byte)'.'])
            {
                return names.IsEmpty;
            }
        }
        while (names.IndexOfAnyExceptInRange((byte)' ', (byte)'~') is >= 0 and var at)
        {
            if (Rune.DecodeFromUtf8(names[at..], out var rune, out var length) != OperationStatus.Done
                || rune.Value is <= 0x9F or (>= 0xD800 and <= 0xF8FF) or >= 0xFFF0)
            {
                return false;
            }
            names = names[(at + length)..];
        }
        return true;
    }
}
