using System.Collections;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Synod.Contracts.Typed;

/// <summary>The result of a calculated property is no data. So the JSON omits one that cannot be calculated.</summary>
internal sealed class Calculation(PropertyModel model)
{
    private const JsonNumberHandling WithInfinity =
        JsonNumberHandling.AllowNamedFloatingPointLiterals | JsonNumberHandling.WriteAsString;

    private readonly Func<object, object?> _get = model.Property.Get!;
    private readonly Func<object, object?, bool>? _isWanted = model.Property.ShouldSerialize;
    private readonly object? _zero = AbsentValue.ZeroOf(model.Property.PropertyType);

    public static void OmitFailures(JsonTypeInfo owner)
    {
        foreach (var each in PropertyModel.AllOf(owner))
        {
            // A condition would make the serializer write a property that the options ignore.
            if ((each.Role == PropertyRole.Calculated || each.HasEmptySetter)
                && !owner.Options.IgnoreReadOnlyProperties)
            {
                var calculation = new Calculation(each);
                each.Property.Get = calculation.ResultOrZero;
                each.Property.ShouldSerialize = calculation.IsWritten;
            }
        }
    }

    private object? ResultOrZero(object owner) => TryRun(owner, out var result) ? result : _zero;

    private bool IsWritten(object owner, object? result)
    {
        var omitsZero = _zero is null ? model.OmitsNull : model.MayBeOmitted;
        return _isWanted?.Invoke(owner, result) != false
            && (!Equals(result, _zero) || (!omitsZero && TryRun(owner, out _)));
    }

    private bool TryRun(object owner, out object? result)
    {
        try
        {
            result = _get(owner);
            // A lazy sequence fails only when it is enumerated.
            return result is IEnumerable items and not string ? items.Cast<object?>().All(HasJson) : HasJson(result);
        }
#pragma warning disable CA1031 // The application gets the exception when it uses the property.
        catch (Exception)
#pragma warning restore CA1031
        {
            result = null;
            return false;
        }
    }

    private bool HasJson(object? result) => double.IsFinite(result as double? ?? result as float? ?? 0)
        || ((model.OwnNumbers ?? model.Property.Options.NumberHandling) & WithInfinity) != 0;
}
