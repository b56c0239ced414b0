from django.db import migrations
from elasticcode import OUTBOX_SQL


class Migration(migrations.Migration):
    dependencies = [("orders", "0001_initial")]
    operations = [migrations.RunSQL(OUTBOX_SQL, "drop table flow_outbox")]
