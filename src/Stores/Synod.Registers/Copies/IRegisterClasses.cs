namespace Synod.Registers.Copies;

/// <summary>
/// Lets an <see cref="IChangeFunction"/> say how a <see cref="RegisterIndex"/> sorts its registers. The methods run for
/// each accepted value, so they must be quick and must not throw.
/// </summary>
internal interface IRegisterClasses
{
    /// <summary>The group in which a <see cref="KeyTally"/> counts the register.</summary>
    byte GroupOf(ReadOnlySpan<byte> key) => 0;

    /// <summary>Whether <see cref="MarkedKeys"/> must list the register.</summary>
    bool IsMarked(ReadOnlySpan<byte> key, ReadOnlySpan<byte> payload) => false;
}
