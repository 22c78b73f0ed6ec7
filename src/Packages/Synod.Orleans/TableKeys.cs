using System.Globalization;
using Orleans;
using Orleans.Runtime;
using Synod.Client;

namespace Synod.Orleans;

/// <summary>The keys of one Orleans cluster, and how to read them as a table.</summary>
/// <remarks>
/// <c>CLUSTER/version</c> has the version of the table, <c>CLUSTER/silos/SILO</c> a row, and <c>CLUSTER/alive/SILO</c>
/// the time of the silo's last heartbeat. The etags are the revisions of the keys. A heartbeat has a key of its own, so
/// it does not change the etag of the row.
/// </remarks>
internal sealed class TableKeys(string prefix, string clusterId)
{
    // An id may contain a slash. It must not reach into the keys of another cluster.
    private readonly string _root = $"{prefix}{Uri.EscapeDataString(clusterId)}/";

    public string Version => _root + "version";

    public KeyRange All => KeyRange.Prefix(_root);

    private string Silos => _root + "silos/";

    private string Heartbeats => _root + "alive/";

    public string RowOf(SiloAddress silo) => Silos + silo.ToParsableString();

    public string HeartbeatOf(SiloAddress silo) => Heartbeats + silo.ToParsableString();

    /// <summary>The keys of another cluster.</summary>
    public TableKeys Of(string otherClusterId) => new(prefix, otherClusterId);

    public static StoredValue Encode(DateTime time) => time.ToString("O", CultureInfo.InvariantCulture);

    public static long RevisionOf(string etag) => long.Parse(etag, CultureInfo.InvariantCulture);

    /// <summary>Reads the table from all keys at one revision.</summary>
    public MembershipTableData Read(KeySnapshot snapshot)
    {
        var entries = snapshot.Entries.ToDictionary(static entry => entry.Key, StringComparer.Ordinal);
        var rows = new List<Tuple<MembershipEntry, string>>();
        foreach (var row in snapshot.Entries.Where(row => row.Key.StartsWith(Silos, StringComparison.Ordinal)))
        {
            var member = SiloRecord.Decode(SiloAddress.FromParsableString(row.Key[Silos.Length..]), row.Value);
            if (entries.TryGetValue(HeartbeatOf(member.SiloAddress), out var heartbeat)
                && DecodeTime(heartbeat.Value) is var time && time > member.IAmAliveTime)
            {
                member.IAmAliveTime = time;
            }
            rows.Add(Tuple.Create(member, EtagOf(row)));
        }
        // A table without silos has no keys yet: version 0, and revision 0 as the condition that the key is missing.
        var version = entries.TryGetValue(Version, out var stored)
            ? new TableVersion(int.Parse(stored.Value.ToString(), CultureInfo.InvariantCulture), EtagOf(stored))
            : new TableVersion(0, "0");
        return new MembershipTableData(rows, version);
    }

    private static string EtagOf(KeyEntry entry) => entry.Revision.ToString(CultureInfo.InvariantCulture);

    private static DateTime DecodeTime(StoredValue value) =>
        DateTime.Parse(value.ToString(), CultureInfo.InvariantCulture, DateTimeStyles.RoundtripKind);
}
