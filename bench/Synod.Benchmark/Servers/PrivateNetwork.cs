using System.Globalization;
using System.Runtime.InteropServices;
using Synod.Benchmark.Running;

namespace Synod.Benchmark.Servers;

/// <summary>
/// A network namespace with only a loopback device. All its ports are free, all its bytes belong to the benchmark, and
/// no peer can reach another machine.
/// </summary>
internal static partial class PrivateNetwork
{
    /// <summary>A second address of the loopback device, because MinIO refuses 127.0.0.1 for its peers.</summary>
    public const string SecondAddress = "10.77.0.1";

    private const string Mark = "SYNOD_BENCHMARK_NETWORK";

    /// <summary>The bytes of all packets so far, with their headers.</summary>
    public static long Bytes => long.Parse(
        File.ReadLines("/proc/self/net/dev").Select(static line =>
            line.Split([' ', ':'], StringSplitOptions.RemoveEmptyEntries))
            .First(static fields => fields[0] == "lo")[1],
        CultureInfo.InvariantCulture);

    /// <summary>Replaces this process by a copy inside a new namespace. In that copy, it returns.</summary>
    public static void Enter(string[] arguments)
    {
        if (!OperatingSystem.IsLinux())
        {
            throw new BenchmarkException("the benchmark needs Linux");
        }
        if (Environment.GetEnvironmentVariable(Mark) is null)
        {
            _ = execvp("unshare", [
                "unshare", Environment.IsPrivilegedProcess ? "-n" : "-rn", "sh", "-ec",
                $"ip link set lo up; ip address add {SecondAddress}/32 dev lo; exec env {Mark}=1 \"$@\"",
                "sh", Site.OwnProgram, .. arguments, null]);
            throw new BenchmarkException($"unshare cannot be started: {Marshal.GetLastPInvokeErrorMessage()}");
        }
    }

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int execvp(string file, string?[] arguments);
}
