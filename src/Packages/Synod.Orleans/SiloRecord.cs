using System.Text.Json;
using System.Text.Json.Serialization;
using Orleans;
using Orleans.Runtime;
using Synod.Client;

namespace Synod.Orleans;

/// <summary>The value of a silo's key: what the table stores about the silo, as JSON.</summary>
/// <remarks>Generated code skips the initializer of an absent <c>init</c> property, so those have setters.</remarks>
internal sealed record SiloRecord
{
    public required SiloStatus Status { get; init; }

    public int ProxyPort { get; init; }

    public string HostName { get; set; } = "";

    public string SiloName { get; set; } = "";

    public string? RoleName { get; init; }

    public int UpdateZone { get; init; }

    public int FaultZone { get; init; }

    public DateTime StartTime { get; init; }

    public DateTime AliveTime { get; init; }

    public IReadOnlyList<Suspicion> Suspicions { get; set; } = [];

    public static StoredValue Encode(MembershipEntry entry) => JsonSerializer.SerializeToUtf8Bytes(new SiloRecord
    {
        Status = entry.Status,
        ProxyPort = entry.ProxyPort,
        HostName = entry.HostName ?? "",
        SiloName = entry.SiloName ?? "",
        RoleName = entry.RoleName,
        UpdateZone = entry.UpdateZone,
        FaultZone = entry.FaultZone,
        StartTime = entry.StartTime,
        AliveTime = entry.IAmAliveTime,
        Suspicions =
        [
            .. (entry.SuspectTimes ?? []).Select(
                static suspicion => new Suspicion(suspicion.Item1.ToParsableString(), suspicion.Item2)),
        ],
    }, SiloJson.Default.SiloRecord);

    public static MembershipEntry Decode(SiloAddress silo, StoredValue value)
    {
        var row = JsonSerializer.Deserialize(value.Bytes.Span, SiloJson.Default.SiloRecord)!;
        return new MembershipEntry
        {
            SiloAddress = silo,
            Status = row.Status,
            ProxyPort = row.ProxyPort,
            HostName = row.HostName,
            SiloName = row.SiloName,
            RoleName = row.RoleName,
            UpdateZone = row.UpdateZone,
            FaultZone = row.FaultZone,
            StartTime = row.StartTime,
            IAmAliveTime = row.AliveTime,
            SuspectTimes =
            [
                .. row.Suspicions.Select(
                    static suspicion => Tuple.Create(SiloAddress.FromParsableString(suspicion.Silo), suspicion.Time)),
            ],
        };
    }

    /// <summary>The vote of a silo that another one is dead.</summary>
    internal sealed record Suspicion(string Silo, DateTime Time);
}

[JsonSerializable(typeof(SiloRecord))]
internal sealed partial class SiloJson : JsonSerializerContext;
