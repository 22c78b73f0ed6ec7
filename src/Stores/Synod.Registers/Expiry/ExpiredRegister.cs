using Synod.Registers.Requests;

namespace Synod.Registers.Expiry;

/// <summary>A round that removes an expired register, or gives a time to live its date.</summary>
/// <param name="key">The register.</param>
/// <param name="ended">Called when the round has ended or has failed.</param>
internal sealed class ExpiredRegister(ReadOnlyMemory<byte> key, Action ended) : ReadRequest(key)
{
    /// <inheritdoc/>
    internal override bool IsOfClient => false;

    /// <inheritdoc/>
    public override void Done(in RegisterView state) => ended();

    /// <inheritdoc/>
    public override void Fail(RegisterFailure failure) => ended();
}
