using System.Globalization;

namespace Synod.Contracts;

/// <summary>
/// The random identity of one data directory, drawn when the directory is created. A node that returns with another
/// identity has lost its data, and with it its promises. Its peers refuse it.
/// </summary>
internal readonly record struct DataIdentity(UInt128 Bits)
{
    /// <summary>No identity.</summary>
    public static DataIdentity None => default;

    /// <inheritdoc/>
    public override string ToString() => Bits.ToString("x32", CultureInfo.InvariantCulture);
}
