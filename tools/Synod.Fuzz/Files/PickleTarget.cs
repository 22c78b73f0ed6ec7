using System.Text;
using Synod.Objects.FileStorage;
using Synod.Objects.Packing;

namespace Synod.Fuzz.Files;

/// <summary>Both readers of pickles: the references of a record, and the extension of a transaction.</summary>
internal sealed class PickleTarget : FuzzTarget
{
    /// <summary>The copy of a longer extension can exceed the reader's stack. An import keeps it as bytes.</summary>
    private const int ShortBytesMax = 1000;

    private static readonly string[] Records =
    [
        "\u0080\u0003cshop\nOrder\nq\0."
            + "\u0080\u0003}q\u0001(X\u0001\0\0\0aC\u0008\0\0\0\0\0\0\0\u0007q\u0002h\0\u0086Qu.",
        "(cshop\nOrder\nNt.(lp1\nI5\naP12345678\na(U\u000812345678g1\ntQa.",
        "\u0080\u0004\u0095\0\0\0\0\0\0\0\0\u008c\u0001a\u0094\u008c\u0001b\u0093."
            + "]\u0094(K\u0001M\u0001\0\u008a\u0001\u0005e.",
        "\u0080\u0003}q\0(U\u0001aq\u0001J\0\0\0\u0080\u008c\u0001bh\u0001K\u0001\u0086u.",
    ];

    /// <summary>The extension of a transaction with values of every type.</summary>
    public static byte[] Extension => ExtensionPickle.Write(
    [
        new("text", "é"), new("number", -5L), new("real", 0.5), new("none", null), new("bytes", new byte[] { 1 }),
        new("tuple", new object?[] { true, "a" }), new("map", new KeyValuePair<string, object?>[] { new("a", 1L) }),
    ]);

    public override string Name => "pickle";

    public override string[] Assemblies => ["Synod.Objects", "Synod.Objects.FileStorage"];

    public override IEnumerable<byte[]> Seeds() => [Extension, .. Records.Select(Encoding.Latin1.GetBytes)];

    protected override bool Run(byte[] input)
    {
        var scanner = new PickleReferences();
        var isRecord = scanner.TryScan(input);
        var found = scanner.Found.ToArray();
        Require(
            scanner.TryScan(input) == isRecord && scanner.Found.SequenceEqual(found),
            "a scan depends on the previous one");
        if (!ExtensionPickle.TryRead(input, out var entries))
        {
            return isRecord;
        }
        var written = ExtensionPickle.Write(entries);
        if (!ExtensionPickle.TryRead(written, out var again))
        {
            Require(input.Length > ShortBytesMax, "a copied extension is unreadable");
            return true;
        }
        Require(ExtensionPickle.Write(again).AsSpan().SequenceEqual(written), "an extension changes when it is copied");
        return true;
    }
}
