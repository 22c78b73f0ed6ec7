using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using Synod.Objects.Client.Remote;

namespace Synod.Objects.Client.Tests;

/// <summary>A server whose messages in both directions wait until a test lets them pass.</summary>
internal sealed class DelayingServer(IServer server) : IServer
{
    /// <summary>Gets the bytes of later connections as a text. They pass when its task ends.</summary>
    public Func<string, Task> Delay { get; set; } = static _ => Task.CompletedTask;

    /// <summary>The first connection.</summary>
    public Link? First { get; private set; }

    /// <summary>The last connection that has loaded an object. The first one can have timed out.</summary>
    public Link? Reading { get; private set; }

    public async Task<Link> ConnectAsync(CancellationToken cancellationToken)
    {
        var link = await server.ConnectAsync(cancellationToken);
        First ??= link;
        var delay = Delay;
        var (input, output) = (new Pipe(), new Pipe());
        _ = ForwardAsync(link.Input, input.Writer, delay);
        _ = ForwardAsync(output.Reader, link.Output, OnRequest);
        return link with { Input = input.Reader, Output = output.Writer };

        Task OnRequest(string text)
        {
            if (text.Contains("loadBefore", StringComparison.Ordinal))
            {
                Reading = link;
            }
            return delay(text);
        }
    }

    private static async Task ForwardAsync(PipeReader from, PipeWriter to, Func<string, Task> delay)
    {
        try
        {
            while (await from.ReadAsync() is { IsCompleted: false } read)
            {
                var bytes = read.Buffer.ToArray();
                from.AdvanceTo(read.Buffer.End);
                await delay(Encoding.Latin1.GetString(bytes));
                await to.WriteAsync(bytes);
            }
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException)
        {
            // The connection has ended.
        }
        await to.CompleteAsync();
    }
}
