using Synod.Registers.Requests;
using Synod.Registers.Values;

namespace Synod.Node.Stores.Registers.Calls;

/// <summary>Computes the next value of a register from the present one, which is null if there is none.</summary>
internal delegate ReadOnlyMemory<byte> UpdateFunction(ReadOnlyMemory<byte>? value);

/// <summary>A function of an application that has not taken effect yet, with the result of its last run.</summary>
internal sealed class PendingUpdate(UpdateFunction function, TimeSpan? timeToLive, long began)
{
    /// <summary>Otherwise the function would see the culture and the ambient state of another caller.</summary>
    private readonly ExecutionContext? _context = ExecutionContext.Capture();
    private ReadOnlyMemory<byte>? _input;
    private bool _hasRun;
    private volatile bool _isRunning;

    public TaskCompletionSource<ValueAnswer> End { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public TimeSpan? TimeToLive => timeToLive;

    public long Began => began;

    public bool IsRunning => _isRunning;

    /// <summary>Whether the known value was read after the call began. Only then may an exception rest on it.</summary>
    public bool PrecedesRead { get; set; }

    public ReadOnlyMemory<byte> Result { get; private set; }

    public Exception? Error { get; private set; }

    public bool Writes => Error is null && Result.Length <= ValueChanges.ValueBytesMax;

    public bool HasResultFor(ReadOnlyMemory<byte>? value) => _hasRun && value.HasValue == _input.HasValue
        && value.GetValueOrDefault().Span.SequenceEqual(_input.GetValueOrDefault().Span);

    public void Run(ReadOnlyMemory<byte>? value)
    {
        _input = value;
        _isRunning = true;
        if (_context is null)
        {
            Compute();
        }
        else
        {
            ExecutionContext.Run(_context, static update => ((PendingUpdate)update!).Compute(), this);
        }
        _hasRun = true;
        _isRunning = false;
    }

    /// <summary>Ends the call, because the input of the last run has proved to be the value of the register.</summary>
    public void Confirm()
    {
        if (Error is { } error)
        {
            End.TrySetException(error);
            return;
        }
        End.TrySetResult(Writes
            ? new ValueAnswer(ValueStatus.Done, Value: Result)
            : ValueAnswer.Of(RegisterFailure.TooLarge));
    }

    private void Compute()
    {
        try
        {
            // The next function gets these bytes, and this one can reuse its buffer when it runs again.
            Result = function(_input).ToArray();
            Error = null;
        }
#pragma warning disable CA1031 // Its caller gets the exception.
        catch (Exception e)
#pragma warning restore CA1031
        {
            Error = e;
        }
    }
}
