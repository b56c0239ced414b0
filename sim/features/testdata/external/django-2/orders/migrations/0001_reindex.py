from django.db import migrations
from orders.search import reindex


class Migration(migrations.Migration):
    operations = (migrations.RunPython(lambda apps, editor: reindex.delay()),)
