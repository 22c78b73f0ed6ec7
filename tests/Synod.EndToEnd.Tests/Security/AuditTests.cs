using Synod.Client.ZeroMq;
using static Synod.EndToEnd.Tests.Security.SecuredCluster;

namespace Synod.EndToEnd.Tests.Security;

/// <summary>The audit lines of real clients, with the default settings of the log.</summary>
public sealed class AuditTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Every_api_records_its_changes_copies_and_denials_without_secrets()
    {
        var s3 = $"http://127.0.0.1:{TestPorts.Take()}";
        await using var secured = new SecuredCluster();
        await secured.StartAsync(output, 1, "--listen-s3-urls", s3);
        var (files, node) = (secured.Files, secured.First);
        var asRoot = $"--endpoints {secured.Https} {secured.CertificateOf("root")}";
        Task ExpectAsync(string user, string api, string rest) =>
            node.WaitForLineAsync(" audit time=", $" user={user} address=", $" api={api} action={rest}");

        // Denials above the rate are only counted, so each is repeated until it has its line.
        Task DenyAsync(string user, string api, string rest, Func<Task> request) => TestCluster.WaitAsync(
            rest, async () =>
            {
                await request().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                return node.HasLine($" user={user} address=", $" api={api} action={rest} result=denied");
            });

        await ExpectAsync("-", "etcd", "UserAdd object=user:root result=done");
        await ExpectAsync(
            "root", "etcd", "RoleGrantPermission object=role:a,key:r/,end:r0,permission:Read result=done");
        await secured.PostAsync(await secured.TokenAsync("root"), "auth/role/add", "{'name':'x\\nforged line'}");
        await ExpectAsync("root", "etcd", "RoleAdd object=role:x%0Aforged%20line result=done");
        await secured.EtcdctlAsync("root", "member remove 1f");
        await ExpectAsync("root", "etcd", "MemberRemove object=member:1f result=failed");
        await secured.EtcdctlAsync("root", $"snapshot save {files}/keys.db");
        await ExpectAsync("root", "etcd", "Snapshot object=- result=done");
        await SynodAsync($"backup {files}/all.backup {asRoot}");
        await ExpectAsync("root", "console", "backup object=- result=done");
        await SynodAsync($"register export {files}/r --endpoints {secured.Rediss} {secured.CertificateOf("root")}");
        await ExpectAsync("root", "redis", "export object=- result=begun");
        await SynodAsync($"objects export {files}/o.fs --endpoints {secured.Zeos} {secured.CertificateOf("root")}");
        await ExpectAsync("root", "zeo", "export object=database:1 result=begun");

        var key = (await SynodAsync($"access-key create --user root:root-secret --endpoint {s3}")).Split('\n', '=');
        await ExpectAsync("root", "s3", $"CreateAccessKey object=user:root,id:{key[1].Split('.')[1]} result=done");
        string[] signed = ["-s", "--aws-sigv4", "aws:amz:us-east-1:s3", "-u", $"{key[1]}:{key[3]}", "-X", "PUT"];
        await RunningCommand.RunAsync("curl", [
            .. signed, "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD", "-H", "x-amz-acl: public-read", $"{s3}/web"]);
        await ExpectAsync("root", "s3", "CreateBucket object=bucket:web,acl:public-read result=done");

        await using var zeroMq = new ZeroMqClient($"ipc://{files}/zeromq") { Login = new("bob", "bob-secret") };
        await DenyAsync("bob", "etcd", "Put object=key:a/x", () => secured.EtcdctlAsync("bob", "put a/x value-secret"));
        await DenyAsync("bob", "etcd", "AuthDisable object=-", () => secured.EtcdctlAsync("bob", "auth disable"));
        await DenyAsync(
            "bob", "etcd", "UserGrantRole object=user:bob,role:root",
            () => secured.EtcdctlAsync("bob", "user grant-role bob root"));
        var bob = await secured.TokenAsync("bob");
        await DenyAsync(
            "bob", "etcd", "UserAdd object=user:eve",
            () => secured.PostAsync(bob, "auth/user/add", "{'name':'eve','password':'eve-secret'}"));
        await DenyAsync(
            "bob", "etcd", "MemberRemove object=member:1f", () => secured.EtcdctlAsync("bob", "member remove 1f"));
        await DenyAsync("-", "s3", "login object=user:root", () => RunningCommand.RunAsync("curl", [
            .. signed[..4], $"{key[1]}:wrong-secret", "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD", $"{s3}/web"]));
        await DenyAsync(
            "bob", "redis", "eval object=channel:a/x",
            () => RedisAsync("bob", "bob-secret", "eval", "redis.call('publish', 'a/x', 'value-secret')", "0"));
        await DenyAsync("bob", "zeromq", "put object=argument:a/x", () => zeroMq.PutAsync("a/x", "value-secret"));
        await DenyAsync("-", "s3", "GET object=bucket:private,key:k", () => CurlAsync($"{s3}/private/k?token=secret"));
        await DenyAsync("-", "console", "backup object=page:/backup", () => CurlAsync($"{node.ClientUrl}/backup"));
        await DenyAsync("bob", "redis", "set object=key:a/x", () => RedisAsync("bob", "bob-secret"));
        await DenyAsync("-", "redis", "login object=user:bob", () => RedisAsync("bob", "wrong-secret"));
        await DenyAsync("-", "redis", "login object=-", () => RedisAsync("swapped-secret", "bob"));
        await DenyAsync("-", "zeo", "register object=database:1", () =>
            SynodAsync($"objects export {files}/stolen.fs --endpoints unix://{files}/zeo"));
        Assert.Contains("pass --user NAME:PASSWORD", await SynodAsync($"status --endpoints {node.ClientUrl}"));
        await secured.AdministerAsync("auth disable");
        await ExpectAsync("root", "etcd", "AuthDisable object=- result=done");
        var lines = node.Log.Split('\n').Where(static line => line.Contains(" audit ", StringComparison.Ordinal));
        Assert.All(lines, line => Assert.DoesNotMatch($"secret|{key[3]}|restore", line));

        await node.TerminateAsync();
        node.Wipe();
        Assert.Contains(
            $"api=command action=restore object=file:{files}/all.backup result=done",
            await SynodAsync(
                $"restore {files}/all.backup --name {node.Name} --data-dir {node.DataDirectory} "
                + $"--initial-cluster {secured.Cluster.InitialCluster}"));
        node.Start(secured.Flags);
        await ExpectAsync("-", "node", "restore object=directory:");

        Task RedisAsync(string user, string password, params string[] command) => RunningCommand.RunAsync("redis-cli", [
            "-s", $"{files}/redis", "--user", user, "--pass", password,
            .. command is [] ? ["set", "a/x", "value-secret"] : command]);

        static Task CurlAsync(string url) => RunningCommand.RunAsync("curl", ["-s", url]);
    }
}
