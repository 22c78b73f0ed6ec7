using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Synod.Contracts.Typed;

/// <summary>Describes the types of a state without the contract.</summary>
internal sealed class InferredShapes(JsonSerializerContext context)
{
    public ValueShape[] Of(Type type)
    {
        List<ValueShape> values = [];
        Add(values, new("$", PropertyRole.Stored, context.Options.NumberHandling, []), type, null);
        return [.. values];
    }

    public bool Skips(Type type, List<Type> seen)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (seen.Contains(type) || context.GetTypeInfo(type) is not { } contract)
        {
            return false;
        }
        seen.Add(type);
        return PropertyModel.AllOf(contract).Any(static model => model.IsSkipped)
            || TypeShapes.InnerTypesOf(contract).Any(inner => Skips(inner, seen));
    }

    private void Add(List<ValueShape> all, Position at, Type type, PropertyModel? model)
    {
        if (all.Count >= TypeShapes.PathsMax)
        {
            return;
        }
        var plain = Nullable.GetUnderlyingType(type) ?? type;
        var isConverted = !JsonPlace.IsBuiltIn(model?.Property.CustomConverter);
        var contract = isConverted ? null : context.GetTypeInfo(plain);
        var kind = isConverted ? ValueShape.Converted
            : plain.IsEnum && model?.Property.CustomConverter is not null ? ValueShape.TextEnum
            : contract is null ? plain.Name
            : TypeShapes.KindOf(contract);
        var depth = Array.IndexOf(at.Outer, plain);
        var detail = model is { Role: PropertyRole.GetOnly, Absent.Json: { } constant }
            ? FormattableString.Invariant($"a constant with the checksum {Crc32C.Of(constant):x8}")
            : depth < 0 ? TypeShapes.DetailOf(contract, at.Numbers) : TypeShapes.DetailOfRecursion(depth);
        all.Add(new(
            at.Path, plain == type ? kind : kind + "?", model?.IsRequired == true,
            plain.IsEnum ? TypeShapes.MembersOf(plain) : null, at.Role, model?.Absent.Kind ?? Absence.Zero,
            model?.MayBeOmitted == true, plain != type || !type.IsValueType, detail, model?.IsDerived == true,
            model?.HasOwnGetter == true));
        if (contract is not null && depth < 0)
        {
            AddParts(all, at with { Outer = [.. at.Outer, plain] }, contract);
        }
    }

    private void AddParts(List<ValueShape> all, Position at, JsonTypeInfo contract)
    {
        foreach (var model in PropertyModel.AllOf(contract).Where(static each => each.Role != PropertyRole.Ignored))
        {
            var inner = new Position(
                $"{at.Path}.{model.Property.Name}", at.Role == PropertyRole.Stored ? model.Role : at.Role,
                model.OwnNumbers ?? context.Options.NumberHandling, at.Outer);
            Add(all, inner, model.Property.PropertyType, model);
        }
        if (contract.ElementType is { } element)
        {
            Add(all, at with { Path = at.Path + "[]" }, element, null);
        }
        foreach (var derived in contract.PolymorphismOptions?.DerivedTypes ?? [])
        {
            if (!at.Outer.Contains(derived.DerivedType) && context.GetTypeInfo(derived.DerivedType) is { } own)
            {
                var path = FormattableString.Invariant($"{at.Path}({derived.TypeDiscriminator})");
                all.Add(new(path, ValueShape.Subtype, Role: at.Role));
                AddParts(all, at with { Path = path, Outer = [.. at.Outer, derived.DerivedType] }, own);
            }
        }
    }

    /// <summary>A path, with what it has from the properties and types around it.</summary>
    private sealed record Position(string Path, PropertyRole Role, JsonNumberHandling Numbers, Type[] Outer);
}
