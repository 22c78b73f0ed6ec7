using Microsoft.Extensions.Logging;
using Synod.Api.Console;
using Synod.Api.Console.Files;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Redis.Keys;
using Synod.Contracts;
using Synod.Engine.Membership;
using Synod.Hosting;
using Synod.Hosting.Usage;
using Synod.Hosting.Usage.Space;
using Synod.Node.Settings;
using Synod.Server.CommandLine;
using Synod.Server.Logging;
using Synod.Server.Serving;
using Synod.Server.Serving.Apis;

namespace Synod.Server.Running;

/// <summary>Runs one node as a process, until a signal or a fault ends it.</summary>
internal static class NodeProcess
{
    /// <summary>Runs the node.</summary>
    /// <param name="options">The settings.</param>
    /// <param name="unknownVariables">Variables whose names look like settings but are not.</param>
    /// <returns>The exit code.</returns>
    public static async Task<int> RunAsync(ServeOptions options, IReadOnlyList<string> unknownVariables)
    {
        using var writer = new LogWriter(options.LogsToStandardOutput ? Console.Out : Console.Error);
        using var loggers = NodeLoggerProvider.CreateFactory(options, writer);
        var log = loggers.CreateLogger("Synod.Server");
        foreach (var variable in unknownVariables)
        {
            log.UnknownVariable(variable);
        }
        foreach (var warning in options.Warnings)
        {
            log.SettingDoubtful(warning);
        }
        foreach (var variable in RuntimeVariables.Ignored())
        {
            log.RuntimeVariableIgnored(variable);
        }
        if (options.SettingsWithoutEffect.Count > 0)
        {
            var settings = string.Join(", ", options.SettingsWithoutEffect);
            log.SettingsWithoutEffect(settings);
        }
        var stop = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        // Windows ends a process with its console, even if all its streams are redirected.
        var isService = !OperatingSystem.IsWindows()
            && Console.IsInputRedirected && Console.IsOutputRedirected && Console.IsErrorRedirected;
        StopSignals.Handle(signal => stop.TrySetResult(signal), options.StopsWithStandardInput, isService);
        if (options.StopsWithStandardInput)
        {
            WatchStandardInput(stop);
        }
        ThreadPolicy.RunsInline = options.RunsInline;
        using var manager = new ServiceManager(Environment.GetEnvironmentVariable);
        if (manager.Trouble is { } trouble)
        {
            log.ServiceManagerUnreachable(trouble);
        }
        var reports = new ReportedNode(manager);
        await using var reportsEnd = reports.ConfigureAwait(false);
        int? exitCode;
        while ((exitCode = await RunNodeAsync(options, reports, loggers, log, stop.Task).ConfigureAwait(false)) is null)
        {
            log.StartsAgain();
        }
        return exitCode.Value;
    }

    /// <returns>The exit code; null if the node must look for its cluster again.</returns>
    private static async Task<int?> RunNodeAsync(
        ServeOptions options, ReportedNode reports, ILoggerFactory loggers, ILogger log, Task<string> stop)
    {
        NodeHost node;
        try
        {
            NodeAssemblies.Load();
            var discovery = options.Node.Discovery is { } given ? given with { Waiting = reports.Waits } : null;
            var settings = WithApis(options) with
            {
                Discovery = discovery,
                StillWaits = options.Node.ExpectsExistingCluster ? null : StillWaits,
            };
            node = await StartAsync(settings, loggers, stop).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stop.IsCompleted)
        {
            log.Stopped();
            return SynodCommandLine.ExitCodeDone;
        }
        catch (NodeStartException e)
        {
            log.StartRefused(e.Message);
            return e.IsMistakeInSettings ? SynodCommandLine.ExitCodeUsage : ExitCodeOf(e.Message);
        }
        catch (Exception e) when (DescribeStartFailure(e) is { } problem)
        {
            log.StartRefused(problem);
            return SynodCommandLine.ExitCodeFailure;
        }
        catch (Exception e) when (e.GetBaseException() is DllNotFoundException missing)
        {
            log.StartRefused("a library cannot be loaded; copy the whole folder of the executable: "
                + missing.Message.ReplaceLineEndings(" "));
            return SynodCommandLine.ExitCodeFailure;
        }
#pragma warning disable CA1031 // Every exception becomes a line of the log, and the process ends.
        catch (Exception broken)
#pragma warning restore CA1031
        {
            log.StartFailed(broken.ToString());
            return SynodCommandLine.ExitCodeFailure;
        }
        await using (node.ConfigureAwait(false))
        {
            reports.Runs(node);
            var ended = await Task.WhenAny(stop, node.Faulted).ConfigureAwait(false);
            if (ended == node.Faulted && node.MayStartAgain)
            {
                reports.StartsAgain();
                return null;
            }
            await reports.StopAsync().ConfigureAwait(false);
            if (ended == node.Faulted)
            {
                var fault = await node.Faulted.ConfigureAwait(false);
                if (fault != MemberList.RemovedText)
                {
                    log.Ending(fault);
                }
                return ExitCodeOf(fault);
            }
            var reason = await stop.ConfigureAwait(false);
            log.Stopping(reason);
        }
        log.Stopped();
        return SynodCommandLine.ExitCodeDone;

        void StillWaits(string reason)
        {
            log.StillWaits(reason);
            reports.Waits(reason);
        }
    }

    /// <summary>The shipped unit does not restart a node that ends as after a mistake in its settings.</summary>
    private static int ExitCodeOf(string fault) => fault is ExposureRule.ClusterIsOpenText or MemberList.RemovedText
        ? SynodCommandLine.ExitCodeUsage
        : SynodCommandLine.ExitCodeFailure;

    /// <summary>A signal ends the start, because a node may wait long for its cluster.</summary>
    private static async Task<NodeHost> StartAsync(NodeHostOptions options, ILoggerFactory loggers, Task stop)
    {
        using var cancellation = new CancellationTokenSource();
        var start = NodeHost.StartAsync(options, loggers, cancellation.Token);
        if (await Task.WhenAny(start, stop).ConfigureAwait(false) != start)
        {
            await cancellation.CancelAsync().ConfigureAwait(false);
        }
        return await start.ConfigureAwait(false);
    }

    /// <summary>The settings with all APIs and transports. etcd's API and the console share the client port.</summary>
    public static NodeHostOptions WithApis(ServeOptions options)
    {
        var site = new SiteFiles(typeof(NodeProcess).Assembly);
        // The console is a page at the node's own addresses.
        string[] origins =
            [.. options.OriginsAllowed, .. options.Node.AdvertiseClientUrls.Select(url => url.ToString())];
        var views = ApiDescriptor.All.Select(static api => api.View).OfType<IStoreView>().ToList();
        return options.Apis.Aggregate(options.Node, static (node, api) => api.AddTo(node)) with
        {
            ZeroMq = new ZeroMqTransport(),
            HttpApis =
            [
                hosted => EtcdApi.For(hosted, origins),
                hosted => new ConsoleApi(hosted, site, origins) { Views = views },
                hosted => UsagePagesOf(hosted, views, origins),
            ],
        };
    }

    /// <summary>They admit the same callers as the pages of the console.</summary>
    private static UsagePages UsagePagesOf(HostedNode node, IEnumerable<IStoreView> views, string[] origins)
    {
        var access = new ConsoleAccess(new("console") { Authenticator = node.Authenticator }, origins)
        {
            HasOtherStores = () => node.HasOtherStores,
        };
        var databases = Enumerable.Range(0, Databases.Count)
            .Select(static number => new RegisterSpace([.. Databases.Mark], (byte)number));
        return new UsagePages(
            node, [.. SpaceStores.SourcesWith(views), .. databases],
            (http, serve) => access.ServeAsync(http, (_, caller) => serve(caller)));
    }

    private static string? DescribeStartFailure(Exception failure) =>
        ApiDescriptor.All.Select(api => api.DescribeStartFailure(failure)).OfType<string>().FirstOrDefault();

    private static void WatchStandardInput(TaskCompletionSource<string> stop)
    {
        var thread = new Thread(() =>
        {
            using var input = Console.OpenStandardInput();
            var buffer = new byte[256];
            while (input.Read(buffer) > 0)
            {
                // The content does not matter. The end of the stream shows that the parent process has ended.
            }
            stop.TrySetResult("end of standard input: the parent process has ended");
        })
        { Name = "parent", IsBackground = true };
        thread.Start();
    }
}
