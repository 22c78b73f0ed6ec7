using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using Synod.Objects.Client.Remote;

namespace Synod.Objects.Client.Tests;

/// <summary>A server whose connections break when a test says so.</summary>
internal sealed class BreakingServer(IServer server) : IServer
{
    private int _loads;

    /// <summary>The next connection that calls this method breaks; null for none.</summary>
    public string? BreakAt { get; set; }

    /// <summary>Whether the server gets that call. Its answer is lost in any case.</summary>
    public bool IsDelivered { get; set; }

    /// <summary>Whether the connection stays open after the break, without a word of the server.</summary>
    public bool IsSilent { get; set; }

    /// <summary>Whether there is no new connection after the break.</summary>
    public bool StaysAway { get; set; }

    /// <summary>The number of objects that were loaded from the server.</summary>
    public int Loads => _loads;

    public async Task<Link> ConnectAsync(CancellationToken cancellationToken)
    {
        if (StaysAway && BreakAt is null)
        {
            throw new IOException("the server stays away");
        }
        var link = await server.ConnectAsync(cancellationToken);
        var output = new Pipe();
        _ = ForwardAsync(output.Reader, link);
        return link with { Output = output.Writer };
    }

    private async Task ForwardAsync(PipeReader from, Link link)
    {
        try
        {
            while (await from.ReadAsync() is { IsCompleted: false } read)
            {
                var message = read.Buffer.ToArray();
                from.AdvanceTo(read.Buffer.End);
                var text = Encoding.Latin1.GetString(message);
                _loads += text.Contains("loadBefore", StringComparison.Ordinal) ? 1 : 0;
                var breaks = BreakAt is { } method && text.Contains(method, StringComparison.Ordinal);
                if (!breaks || IsDelivered)
                {
                    await link.Output.WriteAsync(message);
                }
                if (breaks)
                {
                    BreakAt = null;
                    if (IsSilent)
                    {
                        return;
                    }
                    link.Owner!.Dispose();
                }
            }
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException)
        {
            // The client has closed the connection.
        }
    }
}
