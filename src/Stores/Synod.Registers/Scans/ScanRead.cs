using Synod.Registers.Requests;

namespace Synod.Registers.Scans;

/// <summary>Reads a register to find out whether it exists, because the pages of a scan do not prove it.</summary>
internal sealed class ScanRead(ScanExchange scans, ulong ticket, int place, ReadOnlyMemory<byte> key) : ReadRequest(key)
{
    /// <inheritdoc/>
    internal override bool IsOfClient => false;

    /// <inheritdoc/>
    internal override bool WaitsForIntents => true;

    /// <inheritdoc/>
    public override void Done(in RegisterView state) => scans.TakeRead(ticket, place, state.Payload is not null);

    /// <inheritdoc/>
    public override void Fail(RegisterFailure failure) => scans.TakeFailure(ticket, failure);
}
