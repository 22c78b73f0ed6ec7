using System.Text;
using Synod.Blobs.Metadata;
using Synod.Registers;
using Synod.Registers.Requests;

namespace Synod.Blobs.Tests;

/// <summary>Registers that answer at once.</summary>
internal sealed class MemoryRegisters : IRegisterNode
{
    private readonly SortedDictionary<string, RegisterView> _state = new(StringComparer.Ordinal);

    public string? Fault => null;

    /// <summary>Runs before each request. It can make the request fail.</summary>
    public Func<RegisterRequest, RegisterFailure?> Before { get; set; } = _ => null;

    /// <summary>Whether a read shows its register from before the first write.</summary>
    public Func<ReadRequest, bool> IsOutdated { get; set; } = _ => false;

    public void Submit(RegisterRequest request)
    {
        if (Before(request) is { } failure)
        {
            request.Fail(failure);
            return;
        }
        switch (request)
        {
            case ReadRequest read:
                read.Done(IsOutdated(read) ? default : _state.GetValueOrDefault(Text(read.Key)));
                break;
            case ScanRequest scan:
                var keys = _state.Keys.Where(key =>
                    key.StartsWith(Text(scan.Prefix), StringComparison.Ordinal) && _state[key].Payload is not null)
                    .Select(static key => (ReadOnlyMemory<byte>)Encoding.UTF8.GetBytes(key))
                    .Where(key => key.Span.SequenceCompareTo(scan.From.Span) >= 0).ToList();
                scan.Done(
                    [.. keys.Take(scan.CountMax)],
                    keys.Count > scan.CountMax ? keys[scan.CountMax] : default(ReadOnlyMemory<byte>?));
                break;
            case ChangeRequest change:
                var old = _state.GetValueOrDefault(Text(change.Key));
                var result = new CompareAndSet().Apply(old with { NextVersion = old.Version + 1 }, change.Change.Span);
                _state[Text(change.Key)] =
                    result.Writes ? old with { Payload = result.Payload, Version = old.Version + 1 } : old;
                change.Done(result.Outcome);
                break;
        }
    }

    private static string Text(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);
}
