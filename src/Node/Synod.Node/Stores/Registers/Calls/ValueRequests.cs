using Synod.Registers;
using Synod.Registers.Requests;
using Synod.Registers.Values;

namespace Synod.Node.Stores.Registers.Calls;

/// <summary>Requests that end with a <see cref="ValueAnswer"/>.</summary>
internal static class ValueRequests
{
    /// <summary>An empty change is a read. The action runs on a thread of the node.</summary>
    public static RegisterRequest Create(
        ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> change, Action<ValueAnswer> end) =>
        change.IsEmpty ? new Read(key, end) : new Write(key, change, end);

    /// <summary>Waits for an answer. Without one in time, the outcome is unknown.</summary>
    public static async Task<ValueAnswer> WaitAsync(
        Task<ValueAnswer> answer, TimeSpan patience, TimeProvider time, CancellationToken cancellation)
    {
        try
        {
            return await answer.WaitAsync(patience, time, cancellation);
        }
        catch (TimeoutException)
        {
            return ValueAnswer.Of(RegisterFailure.Unknown);
        }
    }

    private sealed class Read(ReadOnlyMemory<byte> key, Action<ValueAnswer> end) : ReadRequest(key)
    {
        public override bool ReadsTimeToLive => false;

        public override void Done(in RegisterView state) => end(ValueAnswer.Of(state));

        public override void Fail(RegisterFailure failure) => end(ValueAnswer.Of(failure));
    }

    private sealed class Write(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> change, Action<ValueAnswer> end)
        : ChangeRequest(key, change)
    {
        public override void Done(ReadOnlyMemory<byte> outcome) => end(ValueAnswer.Read(outcome));

        public override void Fail(RegisterFailure failure) => end(ValueAnswer.Of(failure));
    }
}
