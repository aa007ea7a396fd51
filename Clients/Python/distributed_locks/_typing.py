"""The names that `typing` has only since Python 3.11. The package has no dependency on `typing_extensions`.

They exist at run time too, since `typing.get_type_hints` evaluates the annotations that use them.
"""

import sys
from typing import TYPE_CHECKING, Any

__all__ = ["ParamSpec", "Self", "Unpack"]

if sys.version_info >= (3, 11):
    from typing import ParamSpec, Self, Unpack
elif TYPE_CHECKING:
    from typing_extensions import ParamSpec, Self, Unpack
else:

    class Unpack:
        def __class_getitem__(cls, options):
            return Any

    def ParamSpec(name):
        return ...

    Self = Any
