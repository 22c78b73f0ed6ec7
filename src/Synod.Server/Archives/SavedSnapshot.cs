using System.Globalization;
using System.Text.Json.Nodes;
using Synod.KeyValue.Archives;

namespace Synod.Server.Archives;

/// <summary>Whether an etcd snapshot must end with its hash.</summary>
internal enum HashRule
{
    /// <summary>The hash must exist and match.</summary>
    Required,

    /// <summary>The hash must match if it exists.</summary>
    Optional,

    /// <summary>The hash is ignored.</summary>
    Ignored,
}

/// <summary>A verified snapshot from a file.</summary>
/// <param name="Format">The format: "etcd", or "synod" for one that an earlier version of Synod saved.</param>
/// <param name="State">The keys and leases.</param>
/// <param name="Length">The size of the file in bytes.</param>
/// <param name="Checksum">A short checksum of the contents; for etcd's format the one that etcdctl shows.</param>
/// <param name="HasHash">Whether the file ends with its SHA-256.</param>
internal sealed record SavedSnapshot(
    string Format, RestorableState State, long Length, uint Checksum, bool HasHash)
{
    private static readonly string[] s_headings =
        ["FORMAT", "HASH", "REVISION", "TOTAL KEYS", "LEASES", "TOTAL SIZE", "SHA-256"];

    /// <summary>Prints a table.</summary>
    public void PrintTo(TextWriter output)
    {
        string[] cells =
        [
            Format, Checksum.ToString("x8", CultureInfo.InvariantCulture),
            Text(State.Revision), Text(State.Keys), Text(State.Leases),
            Text(Length), HasHash ? "matches" : "missing",
        ];
        foreach (var line in (string[][])[s_headings, cells])
        {
            output.WriteLine(string.Join("  ", line.Select((cell, column) =>
                cell.PadRight(Math.Max(cells[column].Length, s_headings[column].Length)))).TrimEnd());
        }

        static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
    }

    /// <summary>Formats it as JSON. The first four fields are the same as those of etcdctl.</summary>
    public string ToJson() => new JsonObject
    {
        ["hash"] = Checksum,
        ["revision"] = State.Revision,
        ["totalKey"] = State.Keys,
        ["totalSize"] = Length,
        ["format"] = Format,
        ["leases"] = State.Leases,
        ["hasSha256"] = HasHash,
    }.ToJsonString();
}
