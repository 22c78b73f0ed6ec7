namespace Synod.Node.Checkup;

/// <summary>What a cluster runs out of first, among all members that report.</summary>
/// <param name="Room">The fullest limit on data; null before the first report.</param>
/// <param name="Certificate">The certificate that ends first; null without TLS.</param>
internal sealed record Outlook(FreeRoom? Room, NextCertificate? Certificate)
{
    public static Outlook Of(IReadOnlyList<CheckedMember> members, DateTimeOffset now)
    {
        var rooms =
            from member in members
            from use in member.Facts?.Limits ?? []
            let limit = NameOf(use)
            where limit is not null && use.Max > 0
            select new FreeRoom(
                member.Name, limit, Math.Max(0, use.Max - use.Used), use.Max,
                LimitRules.Judge(member.Name, use) is not null);
        var certificates =
            from member in members
            let facts = member.Facts
            where facts is not null && facts.CertificateEnd != DateTimeOffset.MaxValue
            select new NextCertificate(
                member.Name, facts.CertificateName, facts.CertificateEnd,
                CheckRules.EndsSoon(facts.CertificateEnd, now));
        return new(
            rooms.MinBy(static room => (double)room.FreeBytes / room.Bytes),
            certificates.MinBy(static certificate => certificate.End));
    }

    private static string? NameOf(LimitUse use) => use.Kind switch
    {
        LimitKind.Quota => "quota of the keys",
        LimitKind.Disk => "disk",
        LimitKind.StoreMemory => $"memory for {use.Store}",
        _ => null,
    };
}

internal sealed record FreeRoom(string Member, string Limit, long FreeBytes, long Bytes, bool IsLow);

internal sealed record NextCertificate(string Member, string Name, DateTimeOffset End, bool EndsSoon);
