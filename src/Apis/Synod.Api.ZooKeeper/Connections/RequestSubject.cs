using System.Globalization;
using System.Text;
using Synod.Hosting.Audit;
using Synod.ZooKeeper.Clients;
using Synod.ZooKeeper.Protocol;
using Synod.ZooKeeper.Tree;

namespace Synod.Api.ZooKeeper.Connections;

/// <summary>Finds the object of a request's audit line.</summary>
internal static class RequestSubject
{
    /// <summary>Further entries of an ACL are only counted.</summary>
    private const int EntriesMax = 16;

    /// <summary>The letters of the <see cref="Permissions"/>, from the lowest bit.</summary>
    private const string Letters = "rwcda";

    public static AuditObject Of(in Request request)
    {
        var reader = new JuteReader(request.Body);
        if (request.Op is OpCode.Multi or OpCode.MultiRead)
        {
            for (var part = 0; Frames.TryReadPart(ref reader, out var op) && part < request.FailedPart; part++)
            {
                Write.Read(op, ref reader, copiesData: false);
            }
        }
        var path = request.Op is OpCode.SetWatches or OpCode.SetWatches2 ? default : reader.Buffer();
        var subject = AuditObject.Of("path", path);
        return request.Op == OpCode.SetAcl ? WithAcl(subject, reader) : subject;
    }

    private static AuditObject WithAcl(AuditObject subject, JuteReader reader)
    {
        var count = reader.Count();
        for (var i = 0; i < Math.Min(count, EntriesMax) && !reader.IsBad; i++)
        {
            var granted = reader.Int();
            var scheme = Encoding.UTF8.GetString(reader.Buffer());
            var id = Encoding.UTF8.GetString(reader.Buffer());

            // A digest has the hash of a password. Clients also put passwords into the unused id of the scheme auth.
            var name = scheme is "world" or "ip" or "x509" ? id
                : scheme == "digest" && id.Split(':', 2) is [var user, _] ? user : "";
            var letters = string.Concat(Letters.Where((_, bit) => ((granted >> bit) & 1) != 0));
            subject = subject.And("acl", $"{scheme}:{name}:{letters}");
        }
        return subject.And(
            "more", count > EntriesMax ? (count - EntriesMax).ToString(CultureInfo.InvariantCulture) : null);
    }
}
