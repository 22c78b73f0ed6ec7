using System.Buffers.Binary;
using System.Text.Json;
using System.Text.Json.Serialization;
using Synod.KeyValue.Access;
using Synod.Transport.Tls;

namespace Synod.Hosting.Certificates;

/// <summary>What a member uses and refuses now. Its ids come from <see cref="CertificateId"/>.</summary>
/// <param name="Cluster">Its cluster.</param>
/// <param name="Member">Its number.</param>
/// <param name="Revoked">The revocations that it has stored, packed.</param>
/// <param name="Ports">One entry for its peers and one for its clients, if they have TLS.</param>
/// <param name="Clients">Some connected clients of each authority.</param>
/// <param name="Problem">Why changed files are not in use; otherwise empty.</param>
internal sealed record TrustReport(
    ulong Cluster, uint Member, byte[] Revoked, PortTrust[] Ports, ConnectedClient[] Clients, string Problem)
{
    private static ReadOnlySpan<byte> Start => "certificates?"u8;

    public static byte[] Pack(IEnumerable<ulong> ids)
    {
        var taken = ids.Take(RevokedCertificates.CountMax).ToArray();
        var bytes = new byte[taken.Length * sizeof(ulong)];
        foreach (var (index, id) in taken.Index())
        {
            BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(index * sizeof(ulong)), id);
        }
        return bytes;
    }

    /// <summary>Returns null for other bytes.</summary>
    public static TrustReport? Read(ReadOnlySpan<byte> bytes)
    {
        try
        {
            return bytes.StartsWith(Start)
                ? JsonSerializer.Deserialize(bytes[Start.Length..], TrustJson.Default.TrustReport)
                : null;
        }
        catch (JsonException)
        {
            return null; // The sender counts as a member without a report.
        }
    }

    public byte[] Write() => [.. Start, .. JsonSerializer.SerializeToUtf8Bytes(this, TrustJson.Default.TrustReport)];

    public HashSet<ulong> RevokedIds() =>
    [
        .. Revoked.Chunk(sizeof(ulong)).Where(static id => id.Length == sizeof(ulong))
            .Select(static id => BinaryPrimitives.ReadUInt64BigEndian(id)),
    ];
}

/// <param name="Authorities">The authorities that it trusts; none if it asks for no certificate.</param>
/// <param name="Issuers">The authorities of its own certificates.</param>
/// <param name="Certificates">Its own certificates, with those of their authorities.</param>
internal sealed record PortTrust(ulong[] Authorities, ulong[] Issuers, ulong[] Certificates);

internal sealed record ConnectedClient(string Name, ulong Issuer);

/// <param name="Name">The member.</param>
/// <param name="IsVoter">Whether it counts for a majority.</param>
/// <param name="Report">Null if it has given none.</param>
internal sealed record MemberTrust(string Name, bool IsVoter, TrustReport? Report)
{
    /// <summary>Always false. The commands of 0.5.0 refuse an answer without this field.</summary>
    public bool IsOlder { get; }

    public bool Refuses(IEnumerable<ulong> ids) => Report?.RevokedIds().IsSupersetOf(ids) == true;

    public bool UsesAny(IEnumerable<ulong> ids) =>
        Report?.Ports.SelectMany(static port => port.Certificates).Intersect(ids).Any() == true;
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(MemberTrust[]))]
internal sealed partial class TrustJson : JsonSerializerContext;
