using System.Diagnostics.CodeAnalysis;
using System.Reflection;

namespace Synod.Simulation.Planted;

/// <summary>Finds the private fields of real nodes by their types, so that bugs can be planted in them.</summary>
internal static class PrivateFields
{
    private const BindingFlags Private = BindingFlags.Instance | BindingFlags.NonPublic;

    public static T PartOf<T>(object owner) => (T)FieldOf<T>(owner).GetValue(owner)!;

    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "Only untrimmed tests plant bugs.")]
    public static FieldInfo FieldOf<T>(object owner) =>
        owner.GetType().GetFields(Private).Single(static field => field.FieldType == typeof(T));
}
