using Synod.Registers.Requests;
using Synod.Registers.Values;

namespace Synod.Node.Stores.Registers.Calls;

/// <summary>
/// Sends the requests of an application until their time limit, to this node's registers or to another voter. A change
/// of a value is repeated only if it has certainly not happened.
/// </summary>
internal sealed class ValueCalls(ICallHost host)
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(10);

    /// <summary>The registers end a request first, because they often know that it was not done.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(1);

    /// <summary>A request that is safe to repeat waits so long for another voter, and then twice as long.</summary>
    private static readonly TimeSpan FirstPatience = TimeSpan.FromMilliseconds(200);

    private volatile bool _isClosed;

    public ICallHost Host => host;

    public bool IsClosed => _isClosed;

    /// <summary>Ends all retries, because the node stops.</summary>
    public void Close() => _isClosed = true;

    public async Task<ValueAnswer> ReadAsync(ReadOnlyMemory<byte> key, CancellationToken cancellation)
    {
        var answer = await SendAsync(key, default, isRepeatable: true, cancellation);
        return answer.Failure == RegisterFailure.Unknown ? ValueAnswer.Of(RegisterFailure.NoQuorum) : answer;
    }

    public Task<ValueAnswer> ChangeAsync(
        ReadOnlyMemory<byte> key, ValueChange change, ReadOnlyMemory<byte> data, CancellationToken cancellation)
    {
        if (data.Length > ValueChanges.ValueBytesMax)
        {
            return Task.FromResult(ValueAnswer.Of(RegisterFailure.TooLarge));
        }
        return SendAsync(key, change.Encode(data.Span), isRepeatable: change.IsOfLock, cancellation);
    }

    private async Task<ValueAnswer> SendAsync(
        ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> change, bool isRepeatable, CancellationToken cancellation)
    {
        var began = host.Time.GetTimestamp();
        var patience = isRepeatable ? FirstPatience : host.RequestTimeout + Grace;
        var wasUnknown = false;
        while (true)
        {
            cancellation.ThrowIfCancellationRequested();
            var sent = host.Time.GetTimestamp();
            var answer = await AttemptAsync(key, change, patience, cancellation);
            wasUnknown |= answer.Failure == RegisterFailure.Unknown;
            var mayRepeat = answer.Failure switch
            {
                RegisterFailure.NotServing or RegisterFailure.NoQuorum => true,
                RegisterFailure.Unknown => isRepeatable,

                // A late refusal comes from the queue of the key, where a change would wait as long again.
                RegisterFailure.TooManyRequests =>
                    isRepeatable || host.Time.GetElapsedTime(sent) < host.RequestTimeout / 2,
                _ => false,
            };
            if (!mayRepeat || _isClosed || host.Time.GetElapsedTime(began) + RetryAfter >= host.RequestTimeout)
            {
                // A repetition that fails says nothing about an earlier attempt.
                return wasUnknown && answer.Failure is not null ? ValueAnswer.Of(RegisterFailure.Unknown) : answer;
            }
            if (isRepeatable && host.Time.GetElapsedTime(sent) > patience / 2)
            {
                patience *= 2;
            }
            await Task.Delay(RetryAfter, host.Time, cancellation);
        }
    }

    private Task<ValueAnswer> AttemptAsync(
        ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> change, TimeSpan patience, CancellationToken cancellation)
    {
        if (host.Voter is { } own)
        {
            // Otherwise the application would continue on the core actor.
            var end = new TaskCompletionSource<ValueAnswer>(TaskCreationOptions.RunContinuationsAsynchronously);
            own.Submit(ValueRequests.Create(key, change, end.SetResult));
            return ValueRequests.WaitAsync(end.Task, host.RequestTimeout + Grace, host.Time, cancellation);
        }
        if (host.OtherVoters is { } others)
        {
            return others.SendAsync(key, change, patience, cancellation);
        }
        return Task.FromResult(ValueAnswer.Of(RegisterFailure.NotServing));
    }
}
