using System.Globalization;
using Synod.Paxos;

namespace Synod.Blobs.Metadata;

/// <summary>The keys of the registers. The first letter says what a register holds.</summary>
internal static class RegisterKeys
{
    public const string Buckets = "b";
    public const string Objects = "o";
    public const string Lists = "l";
    public const string AccessKeys = "k";
    public const string Layout = "t";
    public const string Ledger = "s";

    private const int IdDigits = 16;

    public static string OfBucket(string name) => Buckets + name;

    public static string OfObject(ObjectKey key) => $"{Objects}{key.Bucket}/{key.BucketId:x16}/{key.Name}";

    public static string OfList(ObjectKey key, ulong blob) => $"{Lists}{OfObject(key)}{blob:x16}";

    /// <summary>Holds the last configuration under which a node has repaired all its chunks.</summary>
    public static string OfProgress(NodeId node) => $"p{node}";

    /// <summary>Whether a pass could parse a key. Otherwise a faulty peer could stop every voter.</summary>
    public static bool IsWellFormed(string key) => key.StartsWith(Lists, StringComparison.Ordinal)
        ? key.Length > Lists.Length + IdDigits && IsId(key[^IdDigits..]) && IsObject(key[Lists.Length..^IdDigits])
        : !key.StartsWith(Objects, StringComparison.Ordinal) || IsObject(key);

    public static ObjectKey ParseObject(string key)
    {
        var parts = key[Objects.Length..].Split('/', 3);
        return new ObjectKey(parts[0], ParseId(parts[1]), parts[2]);
    }

    public static (ObjectKey Owner, ulong Blob) ParseList(string key) =>
        (ParseObject(key[Lists.Length..^IdDigits]), ParseId(key[^IdDigits..]));

    private static bool IsObject(string key) => key[Objects.Length..].Split('/', 3) is [_, var id, _] && IsId(id);

    private static bool IsId(string text) => text.Length == IdDigits && text.All(char.IsAsciiHexDigitLower);

    private static ulong ParseId(string text) =>
        ulong.Parse(text, NumberStyles.HexNumber, CultureInfo.InvariantCulture);
}
