using System.Globalization;
using System.Text;
using Synod.Registers;
using Synod.Registers.Requests;

namespace Synod.Simulation.Registers.Clients;

/// <summary>Receives the answers of a node.</summary>
internal interface IKeyCaller
{
    /// <summary>The node has answered.</summary>
    /// <param name="operation">The operation.</param>
    /// <param name="failure">Why it has no result, or null.</param>
    /// <param name="take">Writes the result into the operation.</param>
    void Answered(KeyOperation operation, RegisterFailure? failure, Action take);
}

/// <summary>A change of a simulated client.</summary>
internal sealed class ChangeCall(KeyOperation operation, IKeyCaller caller)
    : ChangeRequest(operation.KeyBytes, SimulatedFunction.Encode(operation))
{
    public override void Done(ReadOnlyMemory<byte> outcome) => caller.Answered(operation, null, () =>
    {
        (operation.Found, operation.Version, operation.Changed, operation.Remaining) =
            SimulatedFunction.Outcome.Read(outcome);
    });

    public override void Fail(RegisterFailure failure) => caller.Answered(operation, failure, static () => { });
}

/// <summary>A read of a simulated client.</summary>
internal sealed class ReadCall(KeyOperation operation, IKeyCaller caller) : ReadRequest(operation.KeyBytes)
{
    public override bool ReadsTimeToLive => operation.ReadsTimeToLive;

    public override void Done(in RegisterView state)
    {
        var (payload, version, remaining) = (state.Payload, state.Version, ReadsTimeToLive ? state.TimeToLive : null);
        caller.Answered(operation, null, () =>
        {
            (operation.Version, operation.Remaining) = (version, remaining);
            if (operation.Key[0] == KeyNames.List)
            {
                var entries = SimulatedFunction.EntriesOf(payload);
                (operation.Found, operation.LastEntry) = ((ulong)entries.Length, entries.LastOrDefault());
            }
            else
            {
                operation.Found = SimulatedFunction.ValueOf(payload);
            }
        });
    }

    public override void Fail(RegisterFailure failure) => caller.Answered(operation, failure, static () => { });
}

/// <summary>A read that watches its key.</summary>
internal sealed class WatchCall(KeyOperation operation, IKeyCaller caller) : WatchRequest(operation.KeyBytes)
{
    private readonly ReadCall _read = new(operation, caller);

    public override void Done(in RegisterView state) => _read.Done(state);

    public override void Fail(RegisterFailure failure) => _read.Fail(failure);
}

/// <summary>A list of all keys.</summary>
internal sealed class ScanCall(KeyOperation operation, IKeyCaller caller) : ScanRequest(default, default, 1000)
{
    public override void Done(IReadOnlyList<ReadOnlyMemory<byte>> keys, ReadOnlyMemory<byte>? next) => caller.Answered(
        operation, null, () => operation.Keys = [.. keys.Select(static key => Encoding.ASCII.GetString(key.Span))]);

    public override void Fail(RegisterFailure failure) => caller.Answered(operation, failure, static () => { });
}

/// <summary>The keys of a world.</summary>
internal static class KeyNames
{
    public const char Value = 'v';
    public const char List = 'l';

    public static string ValueAt(int number) => $"{Value}{number}";

    public static string ListAt(int number) => $"{List}{number}";

    /// <summary>Each key is counted in a group of its own, so that two wrong counts cannot cancel out.</summary>
    public static byte GroupOf(ReadOnlySpan<byte> key) =>
        checked((byte)((2 * int.Parse(key[1..], CultureInfo.InvariantCulture)) + (key[0] == List ? 1 : 0)));
}
