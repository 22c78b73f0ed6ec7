using Synod.Server.Setup;

namespace Synod.Server.Users;

/// <summary>The commands with which a new user reaches the cluster. None of them has a secret.</summary>
internal static class ConnectionLines
{
    public static IEnumerable<(string Name, string Line)> Of(
        string user, string[] buckets, ClusterFolder? folder, IEnumerable<Uri> endpoints)
    {
        var addresses = string.Join(',', endpoints.Select(static each => each.OriginalString.TrimEnd('/')));
        if (folder is null)
        {
            string[] trust =
                endpoints.Any(static each => each.Scheme == Uri.UriSchemeHttps) ? ["--cacert", "ca.crt"] : [];
            yield return ("connect", Line(["synod", "status", "--endpoints", addresses, .. trust, "--user", user]));
            yield break;
        }
        var own = folder.FolderOfUser(user);
        var authority = Path.Combine(own, "ca.crt");
        var pair = Path.Combine(own, user);
        string[] login = ["--cacert", authority, "--cert", $"{pair}.crt", "--key", $"{pair}.key"];
        yield return ("connect", Line(["synod", "status", "--profile", own]));
        yield return ("connect_etcd", Line(["etcdctl", "--endpoints", addresses, .. login, "member", "list"]));
        var plan = folder.ReadPlan();
        if (plan.AddressesOf("redis").FirstOrDefault() is { } redis)
        {
            yield return ("connect_redis", Line(
                ["redis-cli", "-h", redis.IdnHost, "-p", $"{redis.Port}", "--tls", .. login]));
        }
        if (buckets is [var bucket, ..] && plan.AddressesOf("s3").FirstOrDefault() is { } s3)
        {
            yield return ("connect_s3", Line(
                ["aws", "--endpoint-url", s3.OriginalString, "--ca-bundle", authority, "s3", "ls", $"s3://{bucket}"]));
        }
    }

    private static string Line(string[] words) => string.Join(' ', words.Select(ShellWord.Of));
}
