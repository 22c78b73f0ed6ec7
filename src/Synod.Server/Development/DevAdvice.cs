using System.Globalization;
using Synod.Server.Serving.Apis;

namespace Synod.Server.Development;

/// <summary>Three commands to try, for the client that is installed on this machine.</summary>
internal static class DevAdvice
{
    /// <summary>The assembly of this program, for a start with <c>dotnet</c>.</summary>
    public static string AssemblyFile =>
        Path.Combine(AppContext.BaseDirectory, typeof(DevAdvice).Assembly.GetName().Name + ".dll");

    /// <summary>The text after the list of nodes. Its commands can be copied to a shell.</summary>
    public static string For(DevOptions options)
    {
        var plans = options.Plans;
        // The commands use different nodes if there are several, to show that every node accepts every request.
        var second = plans[plans.Count / 2].ClientUrl;
        var third = plans[^1].ClientUrl;
        var client = FindOnPath("etcdctl") is not null ? "ETCDCTL_API=3 etcdctl" : OwnCommand();
        var asked = options.Apis.Where(static api => api.DevFlag is not null).ToList();
        var blocked = options.ApisWithoutPorts.Select(api => string.Create(
            CultureInfo.InvariantCulture,
            $"{api.Clients} are not served, because port {plans[0].PortOf(api)} or another one for them is in use."));
        var furtherAdvice = string.Concat(asked.Select(api => '\n' + AdviceOf(api)));
        // The most useful lines are last, because the live view leaves only nine of 24 rows for this text.
        return $"""

            {string.Join('\n', options.Apis.Except(asked).Select(AdviceOf).Concat(blocked))}

            Try, in another terminal:
              {client} put greeting hello --endpoints {plans[0].ClientUrl}
              {client} get greeting --endpoints {second}
              {client} watch greeting --endpoints {third}
            watch prints every later change of the key, until Ctrl-C.{furtherAdvice}

            In a browser: the console at {plans[0].ClientUrl}
                          and Paxos to play with at {plans[0].ClientUrl}/learn
            Ctrl-C here stops the nodes and keeps the data.
            """;

        string AdviceOf(ApiDescriptor api) => api.DevAdvice([.. plans.Select(plan => plan.PortOf(api))]);
    }

    /// <summary>The shell command that starts this program.</summary>
    private static string OwnCommand()
    {
        var executable = Environment.ProcessPath ?? "synod";
        var name = Path.GetFileName(executable);
        if (Path.GetFileNameWithoutExtension(name) == "dotnet")
        {
            return $"{Called(executable)} {Quoted(AssemblyFile)}";
        }
        return FindOnPath(name) == executable ? Path.GetFileNameWithoutExtension(name) : Called(executable);
    }

    /// <summary>PowerShell takes a quoted path for a text, unless its call operator comes first.</summary>
    private static string Called(string path) =>
        OperatingSystem.IsWindows() && Quoted(path) != path ? $"& {Quoted(path)}" : Quoted(path);

    private static string Quoted(string path) =>
        path.All(c => char.IsAsciiLetterOrDigit(c) || c is '/' or '\\' or ':' or '.' or '-' or '_') ? path
        : OperatingSystem.IsWindows() ? $"'{path.Replace("'", "''", StringComparison.Ordinal)}'"
        : $"'{path.Replace("'", "'\\''", StringComparison.Ordinal)}'";

    private static string? FindOnPath(string program) => (Environment.GetEnvironmentVariable("PATH") ?? "")
        .Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
        .Select(directory => Path.Combine(directory, program))
        .FirstOrDefault(File.Exists);
}
