using Microsoft.Extensions.Logging;
using Synod.Hosting;

namespace Synod;

/// <summary>
/// Starts a node that must find its cluster, while the application already runs. It starts the node again after the
/// cluster has removed it for a long absence, because the application would otherwise go on without one.
/// </summary>
internal sealed class DiscoveredNode : IAsyncDisposable
{
    private readonly CancellationTokenSource _closing = new();
    private readonly TaskCompletionSource _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _running;
    private volatile string _problem = "it looks for the other instances";

    /// <param name="settings">Settings with discovery.</param>
    /// <param name="loggers">Where the node logs.</param>
    /// <param name="keep">Gets each host, and null before it is replaced. The owner stops the last one.</param>
    public DiscoveredNode(NodeHostOptions settings, ILoggerFactory loggers, Action<NodeHost?> keep)
    {
        settings = settings with { Discovery = settings.Discovery! with { Waiting = Wait } };
        _running = Task.Run(() => RunAsync(settings, loggers, keep));
    }

    /// <summary>Completes when the node runs, or waits for others. It fails if the node cannot start.</summary>
    public Task Opened => _opened.Task;

    /// <summary>Why there is no host.</summary>
    public string Problem => _problem;

    /// <summary>Whether no further start follows.</summary>
    public bool HasEnded => _running.IsCompleted;

    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
        _closing.Dispose();
    }

    private void Wait(string reason)
    {
        _problem = reason;
        _opened.TrySetResult();
    }

    private async Task RunAsync(NodeHostOptions settings, ILoggerFactory loggers, Action<NodeHost?> keep)
    {
        var log = loggers.CreateLogger<SynodNode>();
        try
        {
            while (true)
            {
                var host = await NodeHost.StartAsync(settings, loggers, _closing.Token).ConfigureAwait(false);
                keep(host);
                _opened.TrySetResult();
                await host.Faulted.WaitAsync(_closing.Token).ConfigureAwait(false);
                if (!host.MayStartAgain)
                {
                    return;
                }
                log.StartsAgain();
                _problem = "it looks for the other instances again";
                keep(null);
                await host.StopAsync().ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (_closing.IsCancellationRequested)
        {
            _opened.TrySetException(new ObjectDisposedException(typeof(SynodNode).FullName));
        }
#pragma warning disable CA1031 // The start gets the exception, or else the log and the health check.
        catch (Exception e)
#pragma warning restore CA1031
        {
            _problem = e.Message;
            if (!_opened.TrySetException(e))
            {
                log.CannotStart(e.Message);
            }
        }
    }
}
