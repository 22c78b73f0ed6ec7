using System.IO.Pipelines;
using Synod.Api.Etcd.Hosting;
using Synod.Hosting.Http;

namespace Synod.Api.Etcd.Direct;

/// <summary>Moves the bytes of a buffer into a pipe. All bytes that arrive during one flush share the next one.</summary>
/// <param name="bytes">The buffer.</param>
/// <param name="pipe">The pipe.</param>
/// <param name="gate">The lock of the buffer. It is never held during a flush, which can run the pipe's reader.</param>
/// <param name="refill">Called without the lock after each flush.</param>
internal sealed class Outlet(PooledBuffer bytes, PipeWriter pipe, Lock gate, Action refill)
{
    private TaskCompletionSource? _taken;
    private bool _isSending;
    private bool _isBroken;

    /// <summary>Sends the buffer, unless a send is in progress. The caller must not hold the lock.</summary>
    public void Send() => _ = SendAsync();

    /// <summary>Waits until the buffer has had fewer bytes than a limit. With 0, it waits for the last flush.</summary>
    public async ValueTask WaitUntilBelowAsync(int limit)
    {
        while (NextTake(limit) is { } taken)
        {
            await taken.ConfigureAwait(false);
            if (limit > 0)
            {
                return; // Busy streams can fill the buffer again before each further check.
            }
        }
    }

    private Task? NextTake(int limit)
    {
        lock (gate)
        {
            return bytes.Length >= limit && (_isSending || bytes.Length > 0)
                ? (_taken ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task
                : null;
        }
    }

    private async Task SendAsync()
    {
        for (var isFirst = true; TryTake(isFirst); isFirst = false)
        {
            if (!isFirst)
            {
                await ConnectionThreads.LeaveSharedThreadAsync(); // The response is long.
            }
            try
            {
                _isBroken = _isBroken || (await pipe.FlushAsync().ConfigureAwait(false)).IsCompleted;
            }
#pragma warning disable CA1031 // The task is not awaited. If it failed, all waits for this outlet would never end.
            catch (Exception)
#pragma warning restore CA1031
            {
                _isBroken = true; // The connection has ended. Its reader notices that too.
            }
            refill();
        }
    }

    private bool TryTake(bool isFirst)
    {
        lock (gate)
        {
            if (isFirst && _isSending)
            {
                return false;
            }
            _isSending = bytes.Length > 0;
            if (_isSending && !_isBroken)
            {
                bytes.Written.CopyTo(pipe.GetSpan(bytes.Length));
                pipe.Advance(bytes.Length);
            }
            bytes.Return();
            _taken?.SetResult();
            _taken = null;
            return _isSending;
        }
    }
}
