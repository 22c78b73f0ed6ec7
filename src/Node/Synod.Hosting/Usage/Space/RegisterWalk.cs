using Synod.KeyValue.Access;
using Synod.Registers;
using Synod.Registers.Requests;

namespace Synod.Hosting.Usage.Space;

/// <summary>Gets a register on the thread of the registers. It must be short, and must not block or throw.</summary>
/// <returns>Whether the slice may continue.</returns>
internal delegate bool RegisterVisitor(ReadOnlySpan<byte> key, ReadOnlySpan<byte> payload);

/// <summary>Visits the registers of a range in this member's copy, slice by slice.</summary>
internal sealed class RegisterWalk(IRegisterNode registers, NameRange range, SpaceSurvey survey)
{
    /// <summary>The slice of <see cref="CopyAsync"/> ends above so many bytes.</summary>
    private const int CopiedBytesMax = 64 << 10;

    private byte[]? _next = range.First;

    /// <exception cref="UncountedException">The registers do not answer.</exception>
    public async Task VisitAsync(RegisterVisitor visit)
    {
        while (_next is not null)
        {
            await VisitSliceAsync(visit).ConfigureAwait(false);
        }
    }

    /// <summary>For a caller whose work would delay the registers, or can fail.</summary>
    /// <exception cref="UncountedException">The registers do not answer.</exception>
    public async IAsyncEnumerable<(byte[] Key, byte[] Payload)> CopyAsync()
    {
        while (_next is not null)
        {
            List<(byte[] Key, byte[] Payload)> copies = [];
            var bytes = 0;
            await VisitSliceAsync((key, payload) =>
            {
                copies.Add((key.ToArray(), payload.ToArray()));
                bytes += key.Length + payload.Length;
                return bytes < CopiedBytesMax;
            }).ConfigureAwait(false);
            foreach (var copy in copies)
            {
                yield return copy;
            }
        }
    }

    private async Task VisitSliceAsync(RegisterVisitor visit)
    {
        var slice = new Slice(_next!, range, visit);
        registers.Submit(slice);
        _next = await slice.Ended.Task.ConfigureAwait(false);
        if (_next is not null)
        {
            await survey.RestAsync().ConfigureAwait(false);
        }
    }

    private sealed class Slice(byte[] from, NameRange range, RegisterVisitor visit) : VisitRequest(from)
    {
        public TaskCompletionSource<byte[]?> Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override bool IsPast(ReadOnlySpan<byte> key) => range.IsPast(key);

        public override bool Visit(ReadOnlySpan<byte> key, ReadOnlySpan<byte> payload) => visit(key, payload);

        public override void Done(byte[]? next) => Ended.SetResult(next);

        public override void Fail(RegisterFailure failure) => Ended.SetException(new UncountedException(
            failure == RegisterFailure.NotServing
                ? "only a member that votes has it"
                : $"it does not answer on this member ({failure})"));
    }
}
