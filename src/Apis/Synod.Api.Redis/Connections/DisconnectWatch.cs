using System.IO.Pipelines;

namespace Synod.Api.Redis.Connections;

/// <summary>Reads ahead during a long wait, because only a read shows that the client has disconnected.</summary>
internal static class DisconnectWatch
{
    /// <summary>The watch ends when so many bytes are unread.</summary>
    public const int UnreadBytesMax = 16 * 1024;

    /// <summary>Runs an operation. The next read of the input then returns at once, with all unread bytes.</summary>
    /// <param name="input">The connection's input. No read may be in progress.</param>
    /// <param name="operation">Gets a token that a disconnect cancels.</param>
    public static async Task<T> RunAsync<T>(PipeReader input, Func<CancellationToken, Task<T>> operation)
    {
        using var gone = new CancellationTokenSource();
        var watching = WatchAsync(input, gone);
        try
        {
            return await operation(gone.Token).ConfigureAwait(false);
        }
        finally
        {
            input.CancelPendingRead();
            await watching.ConfigureAwait(false);
            input.CancelPendingRead(); // The watch has examined the bytes, so the next read would wait for more.
        }
    }

    private static async Task WatchAsync(PipeReader input, CancellationTokenSource gone)
    {
        try
        {
            // The first cancellation can be left over from an earlier watch.
            if (input.TryRead(out var read))
            {
                input.AdvanceTo(read.Buffer.Start);
            }
            do
            {
                read = await input.ReadAsync().ConfigureAwait(false);
                var isLast = read.IsCanceled || read.Buffer.Length >= UnreadBytesMax;
                input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
                if (isLast)
                {
                    return;
                }
            }
            while (!read.IsCompleted);
        }
        catch (IOException)
        {
            // A broken connection is a disconnect too.
        }
        await gone.CancelAsync().ConfigureAwait(false);
    }
}
