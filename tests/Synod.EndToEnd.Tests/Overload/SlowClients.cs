using System.Net.Sockets;

namespace Synod.EndToEnd.Tests.Overload;

/// <summary>Clients of one port that read long values at about 256 KiB/s, or write one at a quarter of that.</summary>
internal sealed class SlowClients(ClientPort port) : IDisposable
{
    private const int StepBytes = 64 << 10;
    private const int ReadsPerClient = 100;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    private readonly CancellationTokenSource _ends = new(TestCluster.Patience);
    private readonly List<PortClient> _clients = [];

    /// <summary>Returns when the first bytes of the answer have arrived. A refused read is repeated.</summary>
    public async Task AddReaderAsync(Step read)
    {
        byte[] many = [.. Enumerable.Repeat(read.Request, ReadsPerClient).SelectMany(static request => request)];
        PortClient client;
        do
        {
            _ends.Token.ThrowIfCancellationRequested();
            client = new PortClient(port);
            _clients.Add(client);
        }
        while (await client.BeginAsync([read], many, _ends.Token) is not null);
        _ = RunAsync(() => client.TryReadAsync(StepBytes, _ends.Token));
    }

    public async Task AddWriterAsync(ReadOnlyMemory<byte> request)
    {
        var client = new PortClient(port);
        _clients.Add(client);
        Assert.Null(await client.BeginAsync([], default, _ends.Token));
        _ = RunAsync(async () =>
        {
            var step = request[..Math.Min(StepBytes / 4, request.Length)];
            request = request[step.Length..];
            await client.SendAsync(step, _ends.Token);
            return true;
        });
    }

    public void Dispose()
    {
        _ends.Cancel();
        _clients.ForEach(static client => client.Dispose());
        _ends.Dispose();
    }

    private async Task RunAsync(Func<Task<bool>> step)
    {
        try
        {
            while (await step())
            {
                await Task.Delay(Pause, _ends.Token);
            }
        }
        catch (Exception e) when (e is IOException or SocketException or OperationCanceledException
            or ObjectDisposedException)
        {
            // The connection or the test has ended.
        }
    }
}
