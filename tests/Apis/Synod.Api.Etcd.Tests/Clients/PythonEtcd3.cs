namespace Synod.Api.Etcd.Tests;

/// <summary>
/// Runs scripts with Debian's Python and its <c>etcd3</c> client, which uses another gRPC implementation than etcdctl.
/// </summary>
public static class PythonEtcd3
{
    private const string Program = "/usr/bin/python3";
    private const string Package = "python3-etcd3";

    /// <summary>Runs a script that must succeed. The variable <c>c</c> is a client of the endpoint.</summary>
    public static async Task<ToolResult> RunAsync(string endpoint, string script)
    {
        var address = new Uri(endpoint);
        var connect = $"import etcd3\nc = etcd3.client(host='{address.Host}', port={address.Port}, timeout=20)\n";
        var result = await Tool.RunAsync(Program, Package, ["-c", connect + script]);
        Assert.False(
            result.Errors.Contains("No module named", StringComparison.Ordinal),
            $"Install the package {Package}: {result.Errors}");
        Assert.True(result.ExitCode == 0, result.Errors + result.Output);
        return result;
    }
}
